import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Optional;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.coprocessor.*;
import org.apache.hadoop.hbase.ipc.RpcServer;

/** A coprocessor that aborts its server in any hook that a call of hquorum passes, except for the master's status. */
public final class Trap implements RegionCoprocessor, MasterCoprocessor {
  /** "create TABLE" creates a table with this coprocessor, and "alter TABLE" adds it to one. */
  public static Object run(Connection c, String[] a) throws Exception {
    Admin admin = c.getAdmin();
    TableName name = TableName.valueOf(a[1]);
    if (a[0].equals("alter")) {
      admin.modifyTable(TableDescriptorBuilder.newBuilder(admin.getDescriptor(name)).setCoprocessor("Trap").build());
    } else {
      admin.createTable(TableDescriptorBuilder.newBuilder(name).setCoprocessor("Trap")
          .setColumnFamily(ColumnFamilyDescriptorBuilder.of("f")).build());
    }
    return null;
  }

  private static <T> Optional<T> observer(Class<T> hooks) {
    InvocationHandler handler = (proxy, hook, arguments) -> {
      // Java's clients send their version.
      boolean byHquorum = RpcServer.getCurrentCall().filter(call -> call.getClientVersionInfo() == null).isPresent();
      if (byHquorum && !hook.getName().endsWith("GetClusterMetrics")) {
        throw new IllegalStateException("hquorum has passed " + hook.getName());
      }
      return InvocationHandler.invokeDefault(proxy, hook, arguments);
    };
    return Optional.of(hooks.cast(Proxy.newProxyInstance(hooks.getClassLoader(), new Class<?>[] {hooks}, handler)));
  }

  @Override
  public Optional<RegionObserver> getRegionObserver() {
    return observer(RegionObserver.class);
  }

  @Override
  public Optional<MasterObserver> getMasterObserver() {
    return observer(MasterObserver.class);
  }
}
