import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hbase.*;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.regionserver.HRegionFileSystem;

/** Takes a command line of HBCK2, and makes the repair with HBase's own interfaces. Maven has no jar of HBCK2. */
public final class Repair {
  public static Object run(Connection c, String[] line) throws Exception {
    List<String> args = new ArrayList<>(List.of(line));
    args.remove("-s");
    boolean override = args.remove("-o");
    String command = args.remove(0);
    switch (command) {
      case "assigns" -> c.getHbck().assigns(args, override);
      case "scheduleRecoveries" -> c.getHbck().scheduleServerCrashProcedures(List.of(ServerName.valueOf(args.get(0))));
      case "setTableState" -> c.getHbck().setTableStateInMeta(
          new TableState(TableName.valueOf(args.get(0)), TableState.State.valueOf(args.get(1))));
      case "addFsRegionsMissingInMeta" -> addMissing(c, args.get(0));
      default -> throw new IllegalArgumentException("unknown command " + command);
    }
    return null;
  }

  private static void addMissing(Connection c, String qualifiedTable) throws Exception {
    Path folder = new Path(c.getConfiguration().get("hbase.rootdir") + "/data/" + qualifiedTable.replace(':', '/'));
    FileSystem files = folder.getFileSystem(c.getConfiguration());
    Table meta = c.getTable(TableName.META_TABLE_NAME);
    for (FileStatus each : files.listStatus(folder, path -> !path.getName().startsWith("."))) {
      RegionInfo region = HRegionFileSystem.loadRegionInfoFileContent(files, each.getPath());
      if (!meta.exists(new Get(region.getRegionName()))) {
        meta.put(MetaTableAccessor.makePutFromRegionInfo(region, System.currentTimeMillis())
            .addColumn(HConstants.CATALOG_FAMILY, HConstants.STATE_QUALIFIER, "CLOSED".getBytes()));
      }
    }
  }
}
