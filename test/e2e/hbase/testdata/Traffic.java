import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.replication.ReplicationPeerConfig;
import org.apache.hadoop.hbase.util.Bytes;

/** Steady clients and replication peers, on tables with four regions and the family f. */
public final class Traffic {
  private static final byte[] F = {'f'};
  private static final AtomicInteger WRITTEN = new AtomicInteger();
  private static volatile Thread client;

  /** Runs one command. */
  public static Object run(Connection c, String[] a) throws Exception {
    try (Admin admin = c.getAdmin()) {
      switch (a[0]) {
        case "create": // TABLE SCOPE
          ColumnFamilyDescriptor family =
              ColumnFamilyDescriptorBuilder.newBuilder(F).setScope(Integer.parseInt(a[2])).build();
          admin.createTable(TableDescriptorBuilder.newBuilder(TableName.valueOf(a[1])).setColumnFamily(family).build(),
              new byte[][] {{'1'}, {'2'}, {'3'}});
          return null;
        case "add-peer": // ID KEY BYTES-A-SECOND
          admin.addReplicationPeer(a[1],
              ReplicationPeerConfig.newBuilder().setClusterKey(a[2]).setBandwidth(Long.parseLong(a[3])).build());
          return null;
        case "disable-peer":
          admin.disableReplicationPeer(a[1]);
          return null;
        case "enable-peer":
          admin.enableReplicationPeer(a[1]);
          return null;
        case "roll":
          for (ServerName server : admin.getRegionServers()) {
            admin.rollWALWriter(server);
          }
          return null;
        case "write": // TABLE: 20 new rows of 2 KB a second, to all regions in turn
          start(c, a[1], table -> {
            long next = System.currentTimeMillis() + 50;
            int n = WRITTEN.get();
            table.put(new Put(Bytes.toBytes(n % 4 + "-" + n)).addColumn(F, F, new byte[2000]));
            WRITTEN.incrementAndGet();
            Thread.sleep(Math.max(next - System.currentTimeMillis(), 0));
          });
          return null;
        case "hammer": // TABLE ROW
          try (Table table = c.getTable(TableName.valueOf(a[1]))) { // HBase 2.2 counts only gets that find a row
            table.put(new Put(Bytes.toBytes(a[2])).addColumn(F, F, F));
          }
          start(c, a[1], table -> {
            table.get(new Get(Bytes.toBytes(a[2])));
            Thread.sleep(2);
          });
          return null;
        case "stop": // ends the client, and returns how many rows it has written
          Thread running = client;
          client = null;
          running.join();
          return WRITTEN.getAndSet(0);
        default: // count TABLE
          int rows = 0;
          try (Table table = c.getTable(TableName.valueOf(a[1])); ResultScanner all = table.getScanner(F)) {
            while (all.next() != null) {
              rows++;
            }
          }
          return rows;
      }
    }
  }

  private interface Call {
    void make(Table table) throws Exception;
  }

  /** Repeats a call until the command stop. It stops only after a success, so that the count of rows is exact. */
  private static void start(Connection c, String name, Call call) {
    client = new Thread(() -> {
      for (boolean failed = false; failed || client != null; ) {
        try (Table table = c.getTable(TableName.valueOf(name))) {
          call.make(table);
          failed = false;
        } catch (Exception problem) {
          failed = true;
        }
      }
    });
    client.start();
  }
}
