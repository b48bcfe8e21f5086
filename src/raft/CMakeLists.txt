ottla_module(raft PROTOCOL COLD
    UNIT ballot.cc contacts.cc description.cc driver.cc driver_links.cc followers.cc format.cc founding.cc
        metadata_log.cc metadata_retention.cc metadata_snapshots.cc quorum_history.cc quorum_state.cc raft.cc
        raft_election.cc raft_following.cc raft_leading.cc raft_voters.cc recent_batches.cc snapshot.cc voters.cc
        wire_replies.cc wire_requests.cc
    UNIT driver_history.cc history_file.cc lineage.cc metadata_folder.cc raft_history.cc)
