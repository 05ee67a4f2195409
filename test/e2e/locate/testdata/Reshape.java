import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.hbase.*;
import org.apache.hadoop.hbase.client.*;

/** Changes the regions of a table, and says where RegionLocator finds them. */
public final class Reshape {
  private static final HexFormat HEX = HexFormat.of();

  /** Runs VERB TABLE ROW..., where each row is an x followed by hexadecimal digits. */
  public static Object run(Connection c, String[] a) throws Exception {
    TableName table = TableName.valueOf(a[1]);
    byte[][] rows = Arrays.stream(a).skip(2).map(row -> HEX.parseHex(row.substring(1))).toArray(byte[][]::new);
    try (Admin admin = c.getAdmin(); RegionLocator locator = c.getRegionLocator(table);
        Table meta = c.getTable(TableName.META_TABLE_NAME)) {
      switch (a[0]) {
        case "regions" -> {
          return locator.getAllRegionLocations().stream().map(Reshape::describe).toList();
        }
        case "locate" -> {
          List<Object> found = new ArrayList<>();
          for (byte[] row : rows) {
            found.add(describe(find(locator, row)));
          }
          return found;
        }
        case "create" -> admin.createTable(TableDescriptorBuilder.newBuilder(table)
            .setColumnFamily(ColumnFamilyDescriptorBuilder.of("f")).build(), rows);
        case "split" -> admin.splitRegionAsync(name(locator, rows[0]), rows[0]).get(2, TimeUnit.MINUTES);
        case "merge" -> merge(admin, name(locator, rows[0]), name(locator, rows[1]));
        case "move" -> admin.move(find(locator, rows[0]).getRegion().getEncodedNameAsBytes());
        case "disable" -> admin.disableTable(table);
        case "enable" -> admin.enableTable(table);
        case "truncate" -> admin.truncateTable(table, false);
        case "truncate-preserve" -> admin.truncateTable(table, true);
        case "snapshot" -> admin.snapshot(a[1], table);
        case "restore" -> admin.restoreSnapshot(a[1], false);
        case "drop" -> admin.deleteTable(table);
        case "janitor-off" -> admin.catalogJanitorSwitch(false);
        case "janitor-on" -> {
          admin.catalogJanitorSwitch(true);
          admin.runCatalogJanitor();
        }
        case "leftover" -> meta.put(new Put(RegionInfo.createRegionName(table, rows[0], 1500000000000L, true))
            .addColumn("info".getBytes(), "state".getBytes(), "CLOSED".getBytes()));
        case "hole" -> meta.delete(new Delete(name(locator, rows[0])));
        default -> throw new IllegalArgumentException(a[0]);
      }
    }
    return null;
  }

  /** HBase 2.6 rolls a merge back if the janitor has not cleaned up after the last one. That is a step, too. */
  private static void merge(Admin admin, byte[] left, byte[] right) throws Exception {
    try {
      admin.mergeRegionsAsync(left, right, false).get(2, TimeUnit.MINUTES);
    } catch (Exception e) {
      if (!e.toString().contains("has a merge qualifier")) {
        throw e;
      }
    }
  }

  private static HRegionLocation find(RegionLocator locator, byte[] row) throws Exception {
    locator.clearRegionLocationCache();
    return locator.getRegionLocation(row);
  }

  private static byte[] name(RegionLocator locator, byte[] row) throws Exception {
    return find(locator, row).getRegion().getRegionName();
  }

  private static Object describe(HRegionLocation at) {
    RegionInfo r = at.getRegion();
    return Map.of("name", HEX.formatHex(r.getRegionName()), "encoded", r.getEncodedName(),
        "start", HEX.formatHex(r.getStartKey()), "end", HEX.formatHex(r.getEndKey()),
        "server", at.getServerName() == null ? "" : at.getServerName().toString());
  }
}
