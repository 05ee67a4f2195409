import java.io.File;
import java.util.UUID;
import org.apache.hadoop.hbase.CellUtil;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.replication.BaseReplicationEndpoint;
import org.apache.hadoop.hbase.replication.ReplicationPeerConfig;

/** A replication peer that makes a folder below "shipped" for each row that it receives. It begins disabled. */
public final class Sink extends BaseReplicationEndpoint {
  public static Object run(Connection c, String[] a) throws Exception {
    Admin admin = c.getAdmin();
    switch (a[0]) {
      case "add" -> admin.addReplicationPeer("sink",
          ReplicationPeerConfig.newBuilder().setReplicationEndpointImpl("Sink").build(), false);
      case "roll" -> {
        for (ServerName server : admin.getRegionServers()) {
          admin.rollWALWriter(server);
        }
      }
      case "enable" -> admin.enableReplicationPeer("sink");
      default -> throw new IllegalArgumentException("unknown command " + a[0]);
    }
    return null;
  }

  @Override
  public boolean replicate(ReplicateContext batch) {
    batch.getEntries().stream().flatMap(entry -> entry.getEdit().getCells().stream())
        .forEach(cell -> new File("shipped", new String(CellUtil.cloneRow(cell))).mkdirs());
    return true;
  }

  @Override
  public UUID getPeerUUID() {
    return new UUID(1, 1);
  }

  @Override
  public void start() {
    startAsync();
  }

  @Override
  public void stop() {
    stopAsync();
  }

  @Override
  protected void doStart() {
    notifyStarted();
  }

  @Override
  protected void doStop() {
    notifyStopped();
  }
}
