import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.concurrent.locks.LockSupport;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;

/**
 * Starts a writer, a reader and an idle client on each server whose ip:port is an argument. A client that loses its
 * connection moves to the next server. Each server also has a pinned writer and a pinned idler, which know no other.
 * Each line of output has a client's first server, its role, an event, the milliseconds that the client has waited,
 * and the time.
 */
public class Sessions extends Thread implements HostProvider {
  private final String[] servers;
  private final int home;
  private final String role;
  private int next;
  private int attempts;
  private volatile boolean connected;
  private String path;
  private int version;

  Sessions(String[] servers, int home, String role) {
    this.servers = role.startsWith("pinned") ? new String[] {servers[home]} : servers;
    this.home = this.next = home;
    this.role = role;
  }

  public static void main(String[] servers) {
    for (int home = 0; home < servers.length; home++) {
      for (String role : new String[] {"writer", "reader", "idler", "pinned-writer", "pinned-idler"}) {
        new Sessions(servers, home, role).start();
      }
    }
  }

  @Override
  public void run() {
    try {
      ZooKeeper session = open();
      for (long began = System.nanoTime(); ; ) {
        try {
          ask(session);
          say("served", (System.nanoTime() - began) / 1_000_000);
          sleep(role.startsWith("pinned") ? 1000 : 100);
          began = System.nanoTime();
        } catch (KeeperException.SessionExpiredException e) {
          say("expired", 0);
          session = open();
        } catch (KeeperException.ConnectionLossException e) {
          sleep(10);
        }
      }
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private ZooKeeper open() throws Exception {
    return new ZooKeeper(servers[0], role.endsWith("idler") ? 10_000 : 40_000, this::changed, false, this);
  }

  private void ask(ZooKeeper session) throws Exception {
    if (path == null) {
      path = session.create("/client-", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL);
    } else if (role.endsWith("writer")) {
      int before = version;
      version = session.setData(path, new byte[100], -1).getVersion();
      if (version <= before) {
        throw new IllegalStateException("a write was lost: version " + version + " follows " + before);
      }
    } else if (role.equals("reader") || !connected) {
      session.getData(path, false, null);
    }
  }

  private void changed(WatchedEvent event) {
    boolean was = connected;
    connected = event.getState() == org.apache.zookeeper.Watcher.Event.KeeperState.SyncConnected;
    if (was && !connected) {
      say("disconnected", 0);
    }
  }

  private void say(String event, long waited) {
    System.out.println(home + " " + role + " " + event + " " + waited + " " + System.currentTimeMillis());
  }

  /** Pauses after each round of failures, like ZooKeeper's own provider, but does not shuffle the servers. */
  @Override
  public InetSocketAddress next(long pause) {
    if (++attempts % servers.length == 0) {
      LockSupport.parkNanos(pause * 1_000_000);
    }
    String[] server = servers[next++ % servers.length].split(":");
    return new InetSocketAddress(server[0], Integer.parseInt(server[1]));
  }

  @Override
  public void onConnected() {
    attempts = 0;
  }

  @Override
  public int size() {
    return servers.length;
  }

  @Override
  public boolean updateServerList(Collection<InetSocketAddress> all, InetSocketAddress current) {
    return false;
  }
}
