import java.io.IOException;
import java.util.Optional;
import org.apache.hadoop.hbase.ServerName;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.coprocessor.*;

/** A coprocessor that aborts its region server when that is asked to roll its WAL. */
public final class Fatal implements RegionServerCoprocessor, RegionServerObserver {
  /** "abort SERVER" aborts a region server that has this coprocessor, and "stop-master" stops the active master. */
  public static Object run(Connection c, String[] a) throws Exception {
    try (Admin admin = c.getAdmin()) {
      if (a[0].equals("abort")) {
        admin.rollWALWriter(ServerName.valueOf(a[1]));
      } else {
        admin.stopMaster();
      }
    } catch (IOException e) {
      // The server may end before it answers. The caller sees whether it has ended.
    }
    return null;
  }

  @Override
  public Optional<RegionServerObserver> getRegionServerObserver() {
    return Optional.of(this);
  }

  @Override
  public void preRollWALWriterRequest(ObserverContext<RegionServerCoprocessorEnvironment> context) {
    throw new IllegalStateException("the disk is full");
  }
}
