import java.lang.reflect.Method;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.master.RegionServerTracker;
import org.apache.hadoop.hbase.zookeeper.MasterAddressTracker;
import org.apache.hadoop.hbase.zookeeper.MetaTableLocator;
import org.apache.hadoop.hbase.zookeeper.ZKWatcher;

/** Takes a parent znode and a path below it, and says whether HBase's own code finds a server there. */
public final class Parser {
  public static Object run(Connection c, String[] a) throws Exception {
    Configuration conf = new Configuration(c.getConfiguration());
    conf.set("zookeeper.znode.parent", a[0]);
    Method info = RegionServerTracker.class.getDeclaredMethod("getServerInfo", ServerName.class);
    info.setAccessible(true);
    try (ZKWatcher zk = new ZKWatcher(conf, "parser", null)) {
      if (a[1].equals("master")) {
        return MasterAddressTracker.getMasterAddress(zk) != null;
      }
      if (a[1].startsWith("meta")) {
        int replica = zk.getZNodePaths().getMetaReplicaIdFromZNode(a[1]);
        return MetaTableLocator.getMetaRegionState(zk, replica).getServerName() != null;
      }
      RegionServerTracker tracker = new RegionServerTracker(zk, null);
      info.invoke(tracker, tracker.getRegionServers().iterator().next());
      return true;
    } catch (Exception unreadable) {
      return false;
    }
  }
}
