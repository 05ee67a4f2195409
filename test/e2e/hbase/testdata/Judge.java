import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.ConnectionFactory;
import org.apache.hadoop.hbase.client.Get;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.Table;

/** A client that reads and writes one row in each of the six regions of Stage's table. It knows nothing of hquorum. */
public final class Judge {
  private static final ExecutorService POOL = Executors.newCachedThreadPool();
  private static final TableName TABLE = TableName.valueOf("judged");
  private static final byte[] FAMILY = {'f'};
  private static Connection impatient;

  /** Returns the number of regions that have failed. It looks them up again, as a new client would. */
  public static Object run(Connection connection, String[] args) throws Exception {
    if (impatient == null) {
      Configuration conf = new Configuration(connection.getConfiguration());
      conf.setInt("hbase.client.retries.number", 1);
      impatient = ConnectionFactory.createConnection(conf);
    }
    impatient.clearRegionLocationCache();
    List<Callable<Boolean>> calls = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      byte[] row = (i + "-row").getBytes();
      calls.add(() -> {
        try (Table table = impatient.getTable(TABLE)) {
          table.put(new Put(row).addColumn(FAMILY, FAMILY, row));
          return !table.get(new Get(row)).isEmpty();
        }
      });
    }
    int failed = 0;
    for (Future<Boolean> call : POOL.invokeAll(calls, 5, TimeUnit.SECONDS)) {
      try {
        failed += call.get() ? 0 : 1;
      } catch (ExecutionException | CancellationException problem) {
        failed++;
      }
    }
    return failed;
  }
}
