ottla_module(share_queue
    UNIT queue/queue_batches.cc queue/queue_memory.cc queue/queue_window.cc)
# The work of the rest is per request and per batch, never per record.
ottla_module(share PROTOCOL COLD
    UNIT delivery/dead_letters.cc delivery/share_partition.cc delivery/share_partition_read.cc
        delivery/share_partition_store.cc delivery/share_partitions.cc feature.cc handlers/delivery_handlers.cc
        handlers/share_fetch_set.cc handlers/share_request.cc handlers/share_sessions.cc state/acknowledgements.cc
        state/dead_letter_batch.cc state/delivery_window.cc state/group_options.cc state/log_piece.cc
        state/session_table.cc state/window.cc
    UNIT state/share_states.cc state/stored_state.cc coordinator/share_coordinators.cc
        coordinator/state_client.cc coordinator/state_handlers.cc)
