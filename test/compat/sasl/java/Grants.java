import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.hadoop.hbase.Cell;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.coprocessor.*;
import org.apache.hadoop.hbase.io.hfile.CorruptHFileException;
import org.apache.hadoop.hbase.security.access.*;
import org.apache.hadoop.hbase.util.Bytes;

/** Grants rights, and is the coprocessor of the table "broken": gets fail, and one for the row "abort" aborts. */
public class Grants implements RegionCoprocessor, RegionObserver {
  public static Object run(Connection connection, String[] args) throws IOException {
    try (Admin admin = connection.getAdmin()) {
      if (args[0].equals("grant")) {
        Permission global = Permission.newBuilder().withActionCodes(Bytes.toBytes(args[2])).build();
        admin.grant(new UserPermission(args[1], global), false);
      } else {
        admin.createTable(TableDescriptorBuilder.newBuilder(TableName.valueOf("broken"))
            .setColumnFamily(ColumnFamilyDescriptorBuilder.of("f")).setCoprocessor("Grants").build());
      }
    }
    return null;
  }

  @Override
  public Optional<RegionObserver> getRegionObserver() {
    return Optional.of(this);
  }

  @Override
  public void preGetOp(ObserverContext<RegionCoprocessorEnvironment> context, Get get, List<Cell> result)
      throws IOException {
    if (Bytes.toString(get.getRow()).equals("abort")) {
      throw new IllegalStateException("a staged abort");
    }
    throw new CorruptHFileException("a staged failure");
  }
}
