import org.apache.hadoop.hbase.shaded.protobuf.generated.*;
import org.apache.hbase.thirdparty.com.google.protobuf.*;

/**
 * Writes 2.6.4.txt: messages as HBase's own classes encode them, each behind its name. Run it with the jars of
 * hbase-protocol-shaded 2.6.4 and its hbase-shaded-protobuf on the class path.
 */
public final class Messages {
  private static ByteString b(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static void print(String name, Message message) {
    StringBuilder line = new StringBuilder(name).append(' ');
    for (byte each : message.toByteArray()) {
      line.append(String.format("%02x", each));
    }
    System.out.println(line);
  }

  public static void main(String[] args) {
    var vi = HBaseProtos.VersionInfo.newBuilder().setVersion("2.6.4").setUrl("u").setRevision("r").setUser("me")
        .setDate("d").setSrcChecksum("c").setVersionMajor(2).setVersionMinor(6).build();
    print("ConnectionHeader", RPCProtos.ConnectionHeader.newBuilder()
        .setUserInfo(RPCProtos.UserInformation.newBuilder().setEffectiveUser("alice").setRealUser("bob"))
        .setServiceName("ClientService").setCellBlockCodecClass("org.apache.hadoop.hbase.codec.KeyValueCodec")
        .setVersionInfo(vi).build());
    print("RequestHeader", RPCProtos.RequestHeader.newBuilder().setCallId(300).setMethodName("Multi")
        .setRequestParam(true).setCellBlockMeta(RPCProtos.CellBlockMeta.newBuilder().setLength(77)).setPriority(200)
        .setTimeout(60000).build());
    print("ResponseHeader", RPCProtos.ResponseHeader.newBuilder().setCallId(0)
        .setException(RPCProtos.ExceptionResponse.newBuilder()
        .setExceptionClassName("org.apache.hadoop.hbase.NotServingRegionException")
        .setStackTrace("org.apache.hadoop.hbase.NotServingRegionException: t,,1. is not online\n\tat x")
        .setHostname("h").setPort(16020).setDoNotRetry(true)).build());
    print("ResponseHeaderCells", RPCProtos.ResponseHeader.newBuilder().setCallId(7)
        .setCellBlockMeta(RPCProtos.CellBlockMeta.newBuilder().setLength(0)).build());
    var region = HBaseProtos.RegionSpecifier.newBuilder()
        .setType(HBaseProtos.RegionSpecifier.RegionSpecifierType.REGION_NAME).setValue(b("hbase:meta,,1")).build();
    var enc = HBaseProtos.RegionSpecifier.newBuilder()
        .setType(HBaseProtos.RegionSpecifier.RegionSpecifierType.ENCODED_REGION_NAME)
        .setValue(b("1588230740")).build();
    var col = ClientProtos.Column.newBuilder().setFamily(b("info")).addQualifier(b(""))
        .addQualifier(b("state")).build();
    var filter = FilterProtos.Filter.newBuilder().setName("F").setSerializedFilter(b("xyz")).build();
    var tr = HBaseProtos.TimeRange.newBuilder().setFrom(5).setTo(Long.MAX_VALUE).build();
    var attr = HBaseProtos.NameBytesPair.newBuilder().setName("_n").setValue(b("v")).build();
    var get = ClientProtos.Get.newBuilder().setRow(b("15")).addColumn(col).addAttribute(attr).setFilter(filter)
        .setTimeRange(tr).setMaxVersions(3).setCacheBlocks(false).setStoreLimit(4).setStoreOffset(5)
        .setExistenceOnly(true).setClosestRowBefore(true).setConsistency(ClientProtos.Consistency.TIMELINE).build();
    print("GetRequest", ClientProtos.GetRequest.newBuilder().setRegion(region).setGet(get).build());
    var cell = CellProtos.Cell.newBuilder().setRow(b("r")).setFamily(b("f")).setQualifier(b("q"))
        .setTimestamp(1700000000000L).setCellType(CellProtos.CellType.PUT).setValue(b("value")).build();
    var cell2 = CellProtos.Cell.newBuilder().setRow(b("r")).setFamily(b("f")).setQualifier(b(""))
        .setTimestamp(Long.MAX_VALUE).setCellType(CellProtos.CellType.DELETE_FAMILY).setValue(b("")).build();
    var res = ClientProtos.Result.newBuilder().addCell(cell).addCell(cell2).build();
    print("GetResponse", ClientProtos.GetResponse.newBuilder().setResult(ClientProtos.Result.newBuilder()
        .addCell(cell).addCell(cell2).setAssociatedCellCount(2).setExists(false).setStale(true)
        .setPartial(true)).build());
    print("GetResponseNone", ClientProtos.GetResponse.newBuilder().build());
    var qv = ClientProtos.MutationProto.ColumnValue.QualifierValue.newBuilder().setQualifier(b("q"))
        .setValue(b("v")).setTimestamp(9).setDeleteType(ClientProtos.MutationProto.DeleteType.DELETE_FAMILY)
        .setTags(b("t")).build();
    var qv2 = ClientProtos.MutationProto.ColumnValue.QualifierValue.newBuilder().setQualifier(b("q2"))
        .setValue(b("")).build();
    var mut = ClientProtos.MutationProto.newBuilder().setRow(b("row"))
        .setMutateType(ClientProtos.MutationProto.MutationType.DELETE)
        .addColumnValue(ClientProtos.MutationProto.ColumnValue.newBuilder().setFamily(b("cf")).addQualifierValue(qv)
        .addQualifierValue(qv2)).setTimestamp(11).addAttribute(attr)
        .setDurability(ClientProtos.MutationProto.Durability.SYNC_WAL).setTimeRange(tr).setAssociatedCellCount(2)
        .setNonce(99).build();
    var put = ClientProtos.MutationProto.newBuilder().setRow(b("row"))
        .setMutateType(ClientProtos.MutationProto.MutationType.PUT)
        .setDurability(ClientProtos.MutationProto.Durability.USE_DEFAULT).setAssociatedCellCount(1).build();
    var cond = ClientProtos.Condition.newBuilder().setRow(b("row")).setFamily(b("cf")).setQualifier(b("q"))
        .setCompareType(HBaseProtos.CompareType.EQUAL).setComparator(ComparatorProtos.Comparator.newBuilder()
        .setName("C").setSerializedComparator(b("s"))).setTimeRange(tr).setFilter(filter).build();
    print("MutateRequest", ClientProtos.MutateRequest.newBuilder().setRegion(enc).setMutation(mut)
        .setCondition(cond).setNonceGroup(5).build());
    print("MutateResponse", ClientProtos.MutateResponse.newBuilder().setResult(res).setProcessed(true).build());
    print("MutateResponseNo", ClientProtos.MutateResponse.newBuilder().setProcessed(false).build());
    var scan = ClientProtos.Scan.newBuilder().addColumn(col).addAttribute(attr).setStartRow(b("a"))
        .setStopRow(b("z")).setFilter(filter).setTimeRange(tr).setMaxVersions(2).setCacheBlocks(false)
        .setBatchSize(7).setMaxResultSize(2097152).setStoreLimit(1).setStoreOffset(2).setReversed(true)
        .setConsistency(ClientProtos.Consistency.TIMELINE).setCaching(100).setAllowPartialResults(true)
        .setMvccReadPoint(44).setIncludeStartRow(false).setIncludeStopRow(true)
        .setReadType(ClientProtos.Scan.ReadType.PREAD).setNeedCursorResult(true).build();
    print("ScanRequest", ClientProtos.ScanRequest.newBuilder().setRegion(region).setScan(scan).setNumberOfRows(10)
        .setCloseScanner(true).setClientHandlesPartials(true).setClientHandlesHeartbeats(true)
        .setTrackScanMetrics(true).setLimitOfRows(1).build());
    print("ScanRequestNext", ClientProtos.ScanRequest.newBuilder().setScannerId(8589934592L).setNumberOfRows(10)
        .setNextCallSeq(3).setRenew(true).build());
    print("ScanResponse", ClientProtos.ScanResponse.newBuilder().addCellsPerResult(2).addCellsPerResult(300)
        .setScannerId(1234567890123L).setMoreResults(true).setTtl(60000).setStale(false)
        .addPartialFlagPerResult(false).addPartialFlagPerResult(true).setMoreResultsInRegion(false)
        .setHeartbeatMessage(true).setMvccReadPoint(12).setCursor(ClientProtos.Cursor.newBuilder()
        .setRow(b("c"))).build());
    print("ScanResponseResults", ClientProtos.ScanResponse.newBuilder().setMoreResults(false).addResults(res)
        .addResults(ClientProtos.Result.newBuilder()).build());
    print("MultiRequest", ClientProtos.MultiRequest.newBuilder()
        .addRegionAction(ClientProtos.RegionAction.newBuilder().setRegion(enc).setAtomic(true)
        .addAction(ClientProtos.Action.newBuilder().setIndex(0).setMutation(put))
        .addAction(ClientProtos.Action.newBuilder().setIndex(1).setGet(ClientProtos.Get.newBuilder()
        .setRow(b("x")))).setCondition(cond)).setNonceGroup(6).setCondition(cond).build());
    print("MultiResponse", ClientProtos.MultiResponse.newBuilder()
        .addRegionActionResult(ClientProtos.RegionActionResult.newBuilder()
        .addResultOrException(ClientProtos.ResultOrException.newBuilder().setIndex(1).setResult(res))
        .addResultOrException(ClientProtos.ResultOrException.newBuilder().setIndex(2).setException(attr))
        .setProcessed(true)).addRegionActionResult(ClientProtos.RegionActionResult.newBuilder().setException(attr))
        .setProcessed(true).build());
    var tn = HBaseProtos.TableName.newBuilder().setNamespace(b("default")).setQualifier(b("myTable2")).build();
    var cf = HBaseProtos.ColumnFamilySchema.newBuilder().setName(b("cf1"))
        .addAttributes(HBaseProtos.BytesBytesPair.newBuilder().setFirst(b("VERSIONS")).setSecond(b("1")))
        .addConfiguration(HBaseProtos.NameStringPair.newBuilder().setName("k").setValue("v")).build();
    var ts = HBaseProtos.TableSchema.newBuilder().setTableName(tn)
        .addAttributes(HBaseProtos.BytesBytesPair.newBuilder().setFirst(b("IS_META")).setSecond(b("false")))
        .addColumnFamilies(cf).addConfiguration(HBaseProtos.NameStringPair.newBuilder().setName("k")
        .setValue("")).build();
    print("CreateTableRequest", MasterProtos.CreateTableRequest.newBuilder().setTableSchema(ts).addSplitKeys(b("m"))
        .addSplitKeys(b("")).setNonceGroup(3).setNonce(Long.MIN_VALUE).build());
    print("ProcedureID", MasterProtos.CreateTableResponse.newBuilder().setProcId(21).build());
    print("TableRequest", MasterProtos.DeleteTableRequest.newBuilder().setTableName(tn).setNonceGroup(3)
        .setNonce(4).build());
    print("GetTableDescriptorsRequest", MasterProtos.GetTableDescriptorsRequest.newBuilder().addTableNames(tn)
        .setRegex(".*").setIncludeSysTables(true).setNamespace("default").build());
    print("GetTableDescriptorsResponse", MasterProtos.GetTableDescriptorsResponse.newBuilder().addTableSchema(ts)
        .addTableSchema(ts).build());
    print("GetTableNamesRequest", MasterProtos.GetTableNamesRequest.newBuilder().setRegex(".*")
        .setIncludeSysTables(true).setNamespace("n").build());
    print("GetTableNamesResponse", MasterProtos.GetTableNamesResponse.newBuilder().addTableNames(tn)
        .addTableNames(tn).build());
    print("GetTableStateRequest", MasterProtos.GetTableStateRequest.newBuilder().setTableName(tn).build());
    print("GetTableStateResponse", MasterProtos.GetTableStateResponse.newBuilder()
        .setTableState(HBaseProtos.TableState.newBuilder()
        .setState(HBaseProtos.TableState.State.DISABLING)).build());
    print("IsMasterRunningResponse", MasterProtos.IsMasterRunningResponse.newBuilder()
        .setIsMasterRunning(true).build());
    print("GetProcedureResultRequest", MasterProtos.GetProcedureResultRequest.newBuilder().setProcId(21).build());
    print("GetProcedureResultResponse", MasterProtos.GetProcedureResultResponse.newBuilder()
        .setState(MasterProtos.GetProcedureResultResponse.State.FINISHED).setSubmittedTime(5).setLastUpdate(6)
        .setResult(b("")).setException(ErrorHandlingProtos.ForeignExceptionMessage.newBuilder().setSource("pv2")
        .setGenericException(ErrorHandlingProtos.GenericExceptionMessage.newBuilder()
        .setClassName("org.apache.hadoop.hbase.TableExistsException").setMessage("myTable2")
        .setErrorInfo(b("e")))).build());
    print("ListNamespaceDescriptorsResponse", MasterProtos.ListNamespaceDescriptorsResponse.newBuilder()
        .addNamespaceDescriptor(HBaseProtos.NamespaceDescriptor.newBuilder().setName(b("default"))
        .addConfiguration(HBaseProtos.NameStringPair.newBuilder().setName("k").setValue("v"))).build());
    var sn = HBaseProtos.ServerName.newBuilder().setHostName("h").setPort(16020)
        .setStartCode(1700000000000L).build();
    print("GetClusterStatusRequest", MasterProtos.GetClusterStatusRequest.newBuilder()
        .addOptions(ClusterStatusProtos.Option.HBASE_VERSION)
        .addOptions(ClusterStatusProtos.Option.SERVERS_NAME).build());
    print("GetClusterStatusResponse", MasterProtos.GetClusterStatusResponse.newBuilder()
        .setClusterStatus(ClusterStatusProtos.ClusterStatus.newBuilder()
        .setHbaseVersion(FSProtos.HBaseVersionFileContent.newBuilder().setVersion("2.6.4"))
        .addLiveServers(ClusterStatusProtos.LiveServerInfo.newBuilder().setServer(sn)
        .setServerLoad(ClusterStatusProtos.ServerLoad.newBuilder().setNumberOfRequests(1)
        .setTotalNumberOfRequests(2).setUsedHeapMB(3).setMaxHeapMB(4).setReportStartTime(5).setReportEndTime(6)
        .setInfoServerPort(7))).addDeadServers(sn).setClusterId(ClusterIdProtos.ClusterId.newBuilder()
        .setClusterId("id")).setMaster(sn).addBackupMasters(sn).setBalancerOn(true).setMasterInfoPort(16010)
        .addServersName(sn)).build());
    print("RegionInfo", HBaseProtos.RegionInfo.newBuilder().setRegionId(1700000000000L).setTableName(tn)
        .setStartKey(b("")).setEndKey(b("m")).setOffline(false).setSplit(false).setReplicaId(0).build());
    print("RegionInfoParent", HBaseProtos.RegionInfo.newBuilder().setRegionId(1700000000000L).setTableName(tn)
        .setStartKey(b("a")).setEndKey(b("m")).setOffline(true).setSplit(true).setReplicaId(1).build());
    var open = AdminProtos.OpenRegionRequest.RegionOpenInfo.newBuilder().setRegion(HBaseProtos.RegionInfo.newBuilder()
        .setRegionId(1700000000000L).setTableName(tn).setStartKey(b("")).setEndKey(b("m")).setOffline(false)
        .setSplit(false).setReplicaId(0)).addFavoredNodes(sn).setOpenProcId(9).build();
    print("OpenRegionRequest", AdminProtos.OpenRegionRequest.newBuilder().addOpenInfo(open).addOpenInfo(open)
        .setServerStartCode(1700000000000L).setInitiatingMasterActiveTime(77).setMasterSystemTime(5).build());
    print("OpenRegionResponse", AdminProtos.OpenRegionResponse.newBuilder()
        .addOpeningState(AdminProtos.OpenRegionResponse.RegionOpeningState.OPENED)
        .addOpeningState(AdminProtos.OpenRegionResponse.RegionOpeningState.FAILED_OPENING).build());
    print("CloseRegionRequest", AdminProtos.CloseRegionRequest.newBuilder().setRegion(enc).setDestinationServer(sn)
        .setServerStartCode(1700000000000L).setCloseProcId(9).setInitiatingMasterActiveTime(77).build());
    print("CloseRegionResponse", AdminProtos.CloseRegionResponse.newBuilder().setClosed(false).build());
    print("GetRegionInfoRequest", AdminProtos.GetRegionInfoRequest.newBuilder().setRegion(region)
        .setCompactionState(true).setBestSplitRow(true).build());
    print("GetRegionInfoResponse", AdminProtos.GetRegionInfoResponse.newBuilder().setRegionInfo(open.getRegion())
        .setCompactionState(AdminProtos.GetRegionInfoResponse.CompactionState.MAJOR).setSplittable(true)
        .setMergeable(false).setBestSplitRow(b("m")).build());
    print("GetOnlineRegionResponse", AdminProtos.GetOnlineRegionResponse.newBuilder().addRegionInfo(open.getRegion())
        .addRegionInfo(open.getRegion()).build());
    print("NamespaceRequest", MasterProtos.ListTableNamesByNamespaceRequest.newBuilder().setNamespaceName("default")
        .build());
    print("GetNamespaceDescriptorResponse", MasterProtos.GetNamespaceDescriptorResponse.newBuilder()
        .setNamespaceDescriptor(HBaseProtos.NamespaceDescriptor.newBuilder().setName(b("default"))).build());
    var rpcSn = HBaseProtos.ServerName.newBuilder().setHostName("h").setPort(16020)
        .setStartCode(1700000000000L).build();
    var meta = HBaseProtos.RegionInfo.newBuilder().setRegionId(1).setTableName(HBaseProtos.TableName.newBuilder()
        .setNamespace(b("hbase")).setQualifier(b("meta"))).setStartKey(b("")).setEndKey(b("")).setOffline(false)
        .setSplit(false).setReplicaId(0).build();
    print("GetClusterIdResponse", RegistryProtos.GetClusterIdResponse.newBuilder().setClusterId("id").build());
    print("GetActiveMasterResponse", RegistryProtos.GetActiveMasterResponse.newBuilder().setServerName(rpcSn).build());
    print("GetMastersResponse", RegistryProtos.GetMastersResponse.newBuilder()
        .addMasterServers(RegistryProtos.GetMastersResponseEntry.newBuilder().setServerName(rpcSn).setIsActive(true))
        .addMasterServers(RegistryProtos.GetMastersResponseEntry.newBuilder().setServerName(rpcSn).setIsActive(false))
        .build());
    print("GetMetaRegionLocationsResponse", RegistryProtos.GetMetaRegionLocationsResponse.newBuilder()
        .addMetaLocations(HBaseProtos.RegionLocation.newBuilder().setRegionInfo(meta).setServerName(rpcSn)
        .setSeqNum(-1)).build());
    print("GetBootstrapNodesResponse", RegistryProtos.GetBootstrapNodesResponse.newBuilder().addServerName(rpcSn)
        .addServerName(rpcSn).build());
  }
}
