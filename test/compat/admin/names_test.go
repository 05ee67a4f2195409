package admin

// The reasons why a metric of ZooKeeper's has no meaning here.
const (
	noEnsemble  = "servers do not elect, follow or observe each other: etcd does, and tells of it (`etcd_server_*`)"
	noSingle    = "only the members of an embedded cluster have it"
	noStages    = "requests do not pass through such a stage; `hquorum_commit_*`, `hquorum_store_call_seconds` and `hquorum_request_seconds` tell what takes time"
	noNamespace = "all of HBase is one namespace, and it would cost each request a look-up"
	noSnapshots = "the log and its pages are etcd's data; a start reads them at once"
	noCache     = "replies are written from the tree; only long lists of children are kept, with their znode"
	noDead      = "watches are removed with their connection, at once"
	noJVM       = "there is no JVM: `go_*`, and `go_gc_duration_seconds` for pauses"
	noDigest    = "the tree has no digests"
	noNetty     = "there is no such buffer: a client that does not read is cut"
	noStale     = "a reply is written or its connection has ended, which nobody counts"
)

// outside are the metrics that come with where the data is kept, not with the server.
var outside = map[string]string{
	"fsynctime": "etcd's log; only where etcd is embedded",
}

// meaningless are all other metrics that ZooKeeper 3.9.6's exporter shows, and that hquorum does not.
var meaningless = map[string]string{
	"ack_latency": noEnsemble, "commit_propagation_latency": noEnsemble, "diff_count": noEnsemble, "election_time": noEnsemble,
	"ensemble_auth_fail": noEnsemble, "ensemble_auth_skip": noEnsemble, "ensemble_auth_success": noEnsemble,
	"follower_sync_time": noEnsemble, "inflight_diff_count": noEnsemble, "inflight_snap_count": noEnsemble, "leader_unavailable_time": noEnsemble,
	"learner_commit_received_count": noEnsemble, "learner_handler_qp_size": noEnsemble, "learner_handler_qp_time_ms": noEnsemble,
	"learner_proposal_received_count": noEnsemble, "learner_request_processor_queue_size": noEnsemble,
	"looking_count":      noSingle,
	"observer_sync_time": noEnsemble, "om_commit_process_time_ms": noEnsemble, "om_proposal_process_time_ms": noEnsemble,
	"propagation_latency": noEnsemble, "proposal_ack_creation_latency": noEnsemble, "proposal_latency": noEnsemble,
	"quit_leading_due_to_disloyal_voter": noEnsemble, "revalidate_count": noEnsemble, "server_write_committed_time_ms": noEnsemble,
	"skip_learner_request_to_next_processor_count": noEnsemble, "snap_count": noSingle,

	"close_session_prep_time": noStages, "commit_commit_proc_req_queued": noStages, "commit_process_time": noStages,
	"concurrent_request_processing_in_commit_processor": noStages, "local_write_committed_time_ms": noStages,
	"outstanding_changes_queued": noStages, "outstanding_changes_removed": noStages, "pending_session_queue_size": noStages,
	"prep_process_time": noStages, "prep_processor_queue_size": noStages, "prep_processor_queue_time_ms": noStages, "prep_processor_request_queued": noStages,
	"proposal_process_time": noStages, "read_commit_proc_issued": noStages, "read_commit_proc_req_queued": noStages, "read_commitproc_time_ms": noStages,
	"read_final_proc_time_ms": noStages, "reads_after_write_in_session_queue": noStages, "reads_issued_from_session_queue": noStages,
	"request_commit_queued": noStages, "requests_in_session_queue": noStages, "requests_not_forwarded_to_commit_processor": noStages,
	"session_queues_drained": noStages, "socket_closing_time": noStages, "sync_process_time": noStages, "sync_processor_queue_and_flush_time_ms": noStages,
	"sync_processor_queue_size": noStages, "sync_processor_queue_time_ms": noStages, "sync_processor_request_queued": noStages,
	"time_waiting_empty_pool_in_commit_processor_read_ms": noStages, "write_batch_time_in_commit_processor": noStages,
	"write_commit_proc_issued": noStages, "write_commit_proc_req_queued": noStages, "write_commitproc_time_ms": noStages, "write_final_proc_time_ms": noStages,

	"stale_replies": noStale,

	"read_per_namespace": noNamespace, "write_per_namespace": noNamespace,

	"restore_error_count": noSnapshots, "restore_rate_limited_count": noSnapshots, "restore_time": noSnapshots, "snapshot_error_count": noSnapshots,
	"snapshot_rate_limited_count": noSnapshots, "snapshottime": noSnapshots, "startup_txns_load_time": noSnapshots, "startup_txns_loaded": noSnapshots,

	"response_packet_cache_hits": noCache, "response_packet_cache_misses": noCache,
	"response_packet_get_children_cache_hits": noCache, "response_packet_get_children_cache_misses": noCache,
	"add_dead_watcher_stall_time": noDead, "dead_watchers_cleaner_latency": noDead, "dead_watchers_cleared": noDead, "dead_watchers_queued": noDead,

	"digest_mismatches_count": noDigest, "netty_queued_buffer_capacity": noNetty,
	"insecure_admin_count":      "the admin address has no TLS of its own",
	"unrecoverable_error_count": "what cannot go on ends the process",
	"jvm_pause_time_ms":         noJVM,
}
