import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.hadoop.hbase.*;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.quotas.*;

/** Makes and examines tables for the doctor's reads. Export.java is the coprocessor of the "hooked" ones. */
public final class Sampled {
  private static final byte[] F = {'f'};

  /** Runs a command on a table. */
  public static Object run(Connection c, String[] a) throws Exception {
    Admin admin = c.getAdmin();
    TableName name = TableName.valueOf(a[1]);
    switch (a[0]) {
      case "create" -> create(c, name, Integer.parseInt(a[2]), List.of(a));
      case "throttle" -> admin.setQuota(
          QuotaSettingsFactory.throttleTable(name, ThrottleType.REQUEST_NUMBER, 1, TimeUnit.HOURS));
      case "evict" -> {
        return admin.clearBlockCache(name).getEvictedBlocks();
      }
      case "get" -> c.getTable(name).get(new Get("0-1".getBytes()).setCacheBlocks(false));
      default -> throw new IllegalArgumentException("unknown command " + a[0]);
    }
    return null;
  }

  /** Gives each region a file with a Bloom filter, and an index of several levels. */
  private static void create(Connection c, TableName name, int regions, List<String> options) throws IOException {
    TableDescriptorBuilder table = TableDescriptorBuilder.newBuilder(name).setColumnFamily(
        ColumnFamilyDescriptorBuilder.newBuilder(F).setBlocksize(1024).setMobEnabled(options.contains("mob"))
            .setMobThreshold(10).build());
    if (options.contains("hooked")) {
      table.setCoprocessor("org.apache.hadoop.hbase.staged.Export");
    }
    byte[][] keys = IntStream.range(1, regions).mapToObj(i -> (i + "-").getBytes()).toArray(byte[][]::new);
    c.getAdmin().createTable(table.build(), keys);
    c.getTable(name).put(IntStream.range(0, regions * 500)
        .mapToObj(i -> new Put((i % regions + "-" + i / regions).getBytes()).addColumn(F, F, new byte[500])).toList());
    c.getAdmin().flush(name);
  }
}
