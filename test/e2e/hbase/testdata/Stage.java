import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hbase.*;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.quotas.*;
import org.apache.hadoop.hdfs.client.HdfsDataInputStream;

/** Causes outages from a client. Export.java is the coprocessor of its table. */
public final class Stage {
  private static final TableName TABLE = TableName.valueOf("judged");
  private static final byte[] F = {'f'};
  private static final RegionInfo STALE = RegionInfoBuilder.newBuilder(TABLE)
      .setStartKey("3-a".getBytes()).setEndKey("3-z".getBytes()).setRegionId(1).build();

  /** Runs a command. Regions are given by their full names. */
  public static Object run(Connection c, String[] a) throws Exception {
    Admin admin = c.getAdmin();
    Table meta = c.getTable(TableName.META_TABLE_NAME);
    FileSystem files = new Path(c.getConfiguration().get("hbase.rootdir")).getFileSystem(c.getConfiguration());
    switch (a[0]) {
      case "create" -> admin.createTable(
          TableDescriptorBuilder.newBuilder(TABLE).setCoprocessor("org.apache.hadoop.hbase.staged.Export")
              .setMemStoreFlushSize(1 << 20)
              .setRegionSplitPolicyClassName("org.apache.hadoop.hbase.regionserver.DisabledRegionSplitPolicy")
              .setColumnFamily(ColumnFamilyDescriptorBuilder.newBuilder(F).setBlockCacheEnabled(false).build()).build(),
          new byte[][] {{'1'}, {'2'}, {'3'}, {'4'}, {'5'}});
      case "fill" -> c.getTable(TABLE).put(IntStream.range(0, 50)
          .mapToObj(i -> new Put(("3-z" + i).getBytes()).addColumn(F, F, new byte[100_000])).toList());
      case "limit-space" -> admin.setQuota(
          QuotaSettingsFactory.limitTableSpace(TABLE, Long.parseLong(a[1]), SpaceViolationPolicy.NO_WRITES));
      case "throttle" -> admin.setQuota(
          QuotaSettingsFactory.throttleTable(TABLE, ThrottleType.REQUEST_NUMBER, 10, TimeUnit.MINUTES));
      case "read-only" -> admin.modifyTable(
          TableDescriptorBuilder.newBuilder(admin.getDescriptor(TABLE)).setReadOnly(true).build());
      case "truncate" -> {
        admin.disableTable(TABLE);
        admin.truncateTable(TABLE, true);
      }
      case "delete-files" -> {
        for (FileStatus file : files.listStatus(store(a[1]))) {
          files.delete(file.getPath(), false);
        }
      }
      case "blocks" -> {
        StringBuilder names = new StringBuilder();
        for (FileStatus file : files.listStatus(store(a[1]))) {
          try (HdfsDataInputStream in = (HdfsDataInputStream) files.open(file.getPath())) {
            in.getAllBlocks().forEach(block -> names.append(block.getBlock().getBlockName() + " "));
          }
        }
        return names.toString();
      }
      case "unassign" -> admin.unassign(a[1].getBytes(), false);
      case "move" -> admin.move(a[1].getBytes());
      case "drain" -> { // FROM TO [EXCEPT]
        for (RegionInfo region : admin.getRegions(ServerName.valueOf(a[1]))) {
          if (!List.of(a).contains(region.getEncodedName())) {
            admin.move(region.getEncodedNameAsBytes(), ServerName.valueOf(a[2]));
          }
        }
      }
      case "clear-dead" -> admin.clearDeadServers(admin.listDeadServers());
      case "rename" -> {
        if (!files.rename(new Path(a[1]), new Path(a[2]))) {
          throw new IOException("cannot rename " + a[1]);
        }
      }
      case "begin-move" -> begin(() -> {
        admin.move(a[1].getBytes(), ServerName.valueOf(a[2]));
        return null;
      });
      case "begin-gets" -> {
        for (int i = 0; i < 150; i++) {
          begin(() -> c.getTable(TABLE).get(new Get(a[1].getBytes())));
        }
      }
      case "begin-puts" -> {
        for (int i = 0; i < 200; i++) {
          byte[] row = (i % 6 + "-" + i).getBytes();
          begin(() -> {
            c.getTable(TABLE).put(new Put(row).addColumn("f".getBytes(), row, row));
            return null;
          });
        }
      }
      case "begin-roll" -> begin(() -> {
        admin.rollWALWriter(ServerName.valueOf(a[1]));
        return null;
      });
      case "delete-row" -> meta.delete(new Delete(a[1].getBytes()));
      case "misplace" -> meta.put(
          MetaTableAccessor.addLocation(new Put(a[1].getBytes()), ServerName.valueOf(a[2]), 1, 0));
      case "add-stale-row" -> meta.put(MetaTableAccessor.makePutFromRegionInfo(STALE, System.currentTimeMillis()));
      case "delete-stale-row" -> meta.delete(new Delete(STALE.getRegionName()));
      case "write-junk" -> {
        byte[] junk = new byte[9000];
        new Random(1).nextBytes(junk);
        try (OutputStream out = files.create(new Path(a[1]))) {
          out.write(junk);
        }
      }
      case "move-aside" -> files.rename(new Path(a[1]), new Path("/aside-" + System.nanoTime()));
      case "flush" -> admin.flush(TableName.valueOf(a[1]));
      case "compact" -> admin.majorCompact(TableName.valueOf(a[1]));
      case "merge" -> admin.mergeRegionsAsync(new byte[][] {a[1].getBytes(), a[2].getBytes()}, false).get();
      case "balance" -> admin.balance();
      default -> throw new IllegalArgumentException("unknown command " + a[0]);
    }
    return null;
  }

  private static Path store(String encodedName) {
    return new Path("/hbase/data/default/" + TABLE + "/" + encodedName + "/f");
  }

  private static void begin(Callable<Object> call) {
    new Thread(new FutureTask<>(call)).start();
  }
}
