ottla_module(io EXCEPTIONS
    UNIT auth_threads.cc block_pool.cc certificate_probe.cc commit_priority.cc
        control_group.cc cpu_limit.cc descriptor_budget.cc io_threads.cc mapped_files.cc memory_limit.cc name_threads.cc
        net_address.cc page_allocator.cc page_cache.cc posix_error.cc process_files.cc process_usage.cc receive_buffer.cc saslauthd.cc
        scheduling.cc shard_ports.cc step_monitor.cc tcp_send.cc thread.cc tls.cc vector_registers.cc write_back.cc
        entropy.cc file_system_traits.cc heap.cc thread_budget.cc
    UNIT backend.cc posix_file.cc posix_file_system.cc reactor.cc runtime_loop.cc signals.cc tcp_listener.cc
        tcp_stream.cc tcp_transport.cc write_ring.cc
    UNIT detached_threads.cc doorbell.cc folder_store.cc object_folder.cc
    UNIT gssapi_session.cc
    UNIT curl_client.cc curl_handle.cc curl_transfer.cc http_fetch.cc
    LINK Boost::headers PkgConfig::uring OpenSSL::SSL ${gssapi_LINK_LIBRARIES} ${CMAKE_DL_LIBS})
set_source_files_properties(gssapi_session.cc PROPERTIES COMPILE_OPTIONS "${gssapi_CFLAGS}")
target_include_directories(ottla_io SYSTEM PRIVATE ${curl_INCLUDE_DIRS})
