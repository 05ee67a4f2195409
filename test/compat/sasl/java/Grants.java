import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.apache.hadoop.hbase.Cell;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.coprocessor.*;
import org.apache.hadoop.hbase.security.access.*;
import org.apache.hadoop.hbase.util.Bytes;

/** Grants rights, flushes a table, and is the coprocessor of the table "hooked", whose gets abort the server. */
public class Grants implements RegionCoprocessor, RegionObserver {
  public static Object run(Connection connection, String[] args) throws IOException {
    try (Admin admin = connection.getAdmin()) {
      if (args[0].equals("grant")) {
        Permission global = Permission.newBuilder().withActionCodes(Bytes.toBytes(args[2])).build();
        admin.grant(new UserPermission(args[1], global), false);
      } else if (args[0].equals("flush")) {
        admin.flush(TableName.valueOf(args[1]));
      } else {
        admin.createTable(TableDescriptorBuilder.newBuilder(TableName.valueOf("hooked"))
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
  public void preGetOp(ObserverContext<RegionCoprocessorEnvironment> context, Get get, List<Cell> result) {
    throw new IllegalStateException("a staged abort");
  }
}
