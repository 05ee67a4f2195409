package org.apache.hadoop.hbase.staged;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.apache.hadoop.hbase.*;
import org.apache.hadoop.hbase.client.*;
import org.apache.hadoop.hbase.coprocessor.*;
import org.apache.hadoop.hbase.regionserver.FlushLifeCycleTracker;
import org.apache.hadoop.hbase.regionserver.HRegion;
import org.apache.hadoop.hbase.regionserver.MutableOnlineRegions;
import org.apache.hadoop.hbase.security.AccessDeniedException;
import org.apache.hadoop.hbase.wal.WALEdit;

/**
 * A coprocessor that causes outages, as files in the configuration's folder tell it to. It stands for trouble inside
 * HBase, so it has the package and the name of one of HBase's own. Otherwise the doctor would not read its tables.
 */
public final class Export implements RegionCoprocessor, RegionObserver {
  private static boolean told(ObserverContext<RegionCoprocessorEnvironment> context, String what) {
    return new java.io.File("conf", what + "-" + context.getEnvironment().getServerName().getPort()).exists();
  }

  private static void hold(ObserverContext<RegionCoprocessorEnvironment> context, String what) {
    while (told(context, what)) {
      LockSupport.parkNanos(500_000_000);
    }
  }

  private static void failIfTold(ObserverContext<RegionCoprocessorEnvironment> context) throws IOException {
    if (told(context, "fail-reads")) {
      throw new IOException("a service that the coprocessor needs is down");
    }
  }

  @Override
  public Optional<RegionObserver> getRegionObserver() {
    return Optional.of(this);
  }

  /** Notes the scanners of Sampled's tables in the file "scanners", and denies some of them. */
  @Override
  public void preScannerOpen(ObserverContext<RegionCoprocessorEnvironment> context, Scan scan) throws IOException {
    failIfTold(context);
    RegionInfo region = context.getEnvironment().getRegionInfo();
    String table = region.getTable().getNameAsString();
    if (!table.equals("judged")) {
      Files.writeString(Path.of("scanners"), table + " " + region.getEncodedName() + "\n", CREATE, APPEND);
    }
    switch (table) {
      case "private" -> throw new AccessDeniedException("not for you");
      case "strict" -> throw new DoNotRetryIOException("a scan needs a start row", new IllegalArgumentException());
    }
  }

  @Override
  public void preGetOp(ObserverContext<RegionCoprocessorEnvironment> context, Get get, List<Cell> cells)
      throws IOException {
    failIfTold(context);
    hold(context, "hold-gets");
    if (told(context, "forget")) {
      RegionCoprocessorEnvironment e = context.getEnvironment();
      ((MutableOnlineRegions) e.getOnlineRegions()).removeRegion((HRegion) e.getRegion(), null);
    }
  }

  @Override
  public void prePut(ObserverContext<RegionCoprocessorEnvironment> context, Put put, WALEdit edit, Durability d) {
    hold(context, "hold-puts");
    if (told(context, "abort")) {
      throw new IllegalStateException("a bug in a coprocessor");
    }
  }

  @Override
  public Result preIncrement(ObserverContext<RegionCoprocessorEnvironment> context, Increment increment) {
    hold(context, "hold-puts");
    return null;
  }

  @Override
  public void preFlush(ObserverContext<RegionCoprocessorEnvironment> context, FlushLifeCycleTracker tracker) {
    hold(context, "hold-flush");
  }

  @Override
  public void postClose(ObserverContext<RegionCoprocessorEnvironment> context, boolean aborting) {
    hold(context, "hold-close");
  }
}
