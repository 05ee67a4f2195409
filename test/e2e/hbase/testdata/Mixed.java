import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.*;

/** Background load on a table with one family. Each client repeats one kind of call, whatever the outcome. */
public final class Mixed {
  private static final byte[] F = {'f'}, WRONG = {'x'};
  private static final Map<String, Integer> COUNTS = new ConcurrentSkipListMap<>();
  private static volatile int generation;

  /** "TABLE PAUSE-MS KIND…" starts a client for each kind. "stop" ends them all, and returns their counts. */
  public static Object run(Connection c, String[] a) throws Exception {
    if (a[0].equals("stop")) {
      generation++;
      String counts = COUNTS.toString();
      COUNTS.clear();
      return counts;
    }
    byte[] family = c.getAdmin().getDescriptor(TableName.valueOf(a[0])).getColumnFamilies()[0].getName();
    int mine = generation;
    for (String kind : List.of(a).subList(2, a.length)) {
      new Thread(() -> {
        while (generation == mine) {
          try (Table table = c.getTable(TableName.valueOf(a[0]))) {
            Thread.sleep(Long.parseLong(a[1]));
            call(c, table, family, kind);
            COUNTS.merge(kind, 1, Integer::sum);
          } catch (Exception problem) {
            COUNTS.merge(kind + " failed", 1, Integer::sum);
          }
        }
      }).start();
    }
    return null;
  }

  private static byte[] row(String kind) {
    int n = ThreadLocalRandom.current().nextInt(600);
    return (n % 6 + "-" + kind + n).getBytes();
  }

  private static List<Put> puts(byte[] family) {
    List<Put> puts = new ArrayList<>();
    while (puts.size() < 12) {
      puts.add(new Put(row("data")).addColumn(family, F, F));
    }
    return puts;
  }

  private static void call(Connection c, Table table, byte[] family, String kind) throws Exception {
    byte[] row = row("data");
    switch (kind) {
      case "get" -> table.get(new Get(row));
      case "scan" -> {
        try (ResultScanner rows = table.getScanner(new Scan().setCaching(20))) {
          while (rows.next() != null) {
            Thread.sleep(20);
          }
        }
      }
      case "batch" -> {
        try (BufferedMutator buffer = c.getBufferedMutator(table.getName())) {
          buffer.mutate(puts(family));
        }
      }
      case "increment" -> table.incrementColumnValue(row("sum"), family, F, 1);
      case "condition" -> table.checkAndMutate(row, family).qualifier(F).ifEquals(WRONG)
          .thenPut(new Put(row).addColumn(family, F, F));
      case "wrong-put" -> table.put(new Put(row).addColumn(WRONG, F, F));
      case "wrong-batch" -> table.put(puts(WRONG));
      default -> throw new AssertionError("unknown kind " + kind);
    }
  }
}
