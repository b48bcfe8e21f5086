ottla_module(io SOURCES asio_source.cc auth_threads.cc backend.cc block_pool.cc certificate_name.cc
    control_group.cc cpu_limit.cc
    gssapi_session.cc http_fetch.cc io_threads.cc memory_limit.cc name_threads.cc
    net_address.cc posix_error.cc page_cache.cc posix_file.cc posix_file_system.cc receive_buffer.cc runtime_loop.cc
    saslauthd.cc scheduling.cc shard_ports.cc tcp_listener.cc tcp_send.cc tcp_stream.cc tcp_transport.cc
    tls.cc write_back.cc
    LINK OpenSSL::SSL ${gssapi_LINK_LIBRARIES} ${CMAKE_DL_LIBS})
set_source_files_properties(http_fetch.cc PROPERTIES COMPILE_OPTIONS "${curl_CFLAGS}"
    COMPILE_DEFINITIONS OTTLA_VERSION="${PROJECT_VERSION}")
set_source_files_properties(gssapi_session.cc PROPERTIES COMPILE_OPTIONS "${gssapi_CFLAGS}")
