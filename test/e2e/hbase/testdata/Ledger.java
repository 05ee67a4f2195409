import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.hbase.NamespaceDescriptor;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.*;

/** Writes batches of ten rows, and later looks for them. A batch's name is "TABLE KIND PREFIX". */
public final class Ledger {
  private static final Map<String, List<Put>> BATCHES = new LinkedHashMap<>();
  private static final byte[] COLUMN = {'k'};

  public static Object run(Connection c, String[] a) throws Exception {
    switch (a[0]) {
      case "namespace" -> c.getAdmin().createNamespace(NamespaceDescriptor.create(a[1]).build());
      case "write" -> write(c.getTable(TableName.valueOf(a[1])), a[2]);
      case "count" -> {
        try (Connection fresh = ConnectionFactory.createConnection(c.getConfiguration())) {
          return count(fresh, List.of(a).subList(1, a.length));
        }
      }
      default -> throw new IllegalArgumentException("unknown command " + a[0]);
    }
    return null;
  }

  private static void write(Table table, String kind) throws IOException {
    byte[] family = table.getDescriptor().getColumnFamilies()[0].getName();
    for (int prefix = 0; prefix < 6; prefix++) {
      List<Put> puts = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        byte[] row = (prefix + "-" + kind + i).getBytes();
        puts.add(new Put(row).addColumn(family, COLUMN, row));
      }
      table.put(puts);
      BATCHES.put(table.getName() + " " + kind + " " + prefix, puts);
    }
  }

  /** Counts the rows of each batch whose name begins with none of the exceptions, which have "/" for a space. */
  private static Map<String, Object> count(Connection c, List<String> exceptions) throws IOException {
    Map<String, Object> counts = new LinkedHashMap<>();
    for (String name : BATCHES.keySet()) {
      if (exceptions.stream().anyMatch(name.replace(' ', '/')::startsWith)) {
        continue;
      }
      TableName table = TableName.valueOf(name.split(" ")[0]);
      List<Get> gets = BATCHES.get(name).stream().map(put -> new Get(put.getRow())).toList();
      Result[] found = c.getAdmin().tableExists(table) ? c.getTable(table).get(gets) : new Result[0];
      counts.put(name, Arrays.stream(found).filter(r -> !r.isEmpty() && Arrays.equals(r.value(), r.getRow())).count());
    }
    return counts;
  }
}
