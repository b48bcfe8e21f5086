ottla_module(base EXCEPTIONS
    UNIT base64.cc buffer.cc check.cc dialer.cc file.cc growing_buffer.cc ip_address.cc iso_duration.cc
        java_text.cc json_string.cc listener_settings.cc metrics.cc name_cache.cc printable.cc properties.cc
        iso_time.cc json_writer.cc object_store.cc settings/object_store.cc
        protocol_map.cc rates.cc resource_settings.cc result.cc runtime.cc setting_values.cc settings.cc
        settings/access.cc settings/admin.cc settings/groups.cc settings/logs.cc settings/network.cc settings/oauth.cc
        settings/process.cc settings/quorum.cc settings/quotas.cc settings/remote_storage.cc settings/replication.cc
        settings/requests.cc settings/resources.cc settings/sasl.cc settings/share_delivery.cc settings/share_groups.cc
        settings/tls.cc settings/topic.cc settings/transactions.cc settings_document.cc sync.cc transport.cc uuid.cc
        settings/balancer.cc settings/registry.cc allocation_cache.cc
    UNIT departure.cc
    UNIT send_progress.cc
    UNIT sensitive_settings.cc sensitive_values.cc
    UNIT crc32c.cc
    UNIT json.cc
    UNIT version.cc
    LINK OpenSSL::Crypto ${BOOST_JSON_LIBRARY})
set_source_files_properties(version.cc PROPERTIES COMPILE_DEFINITIONS OTTLA_VERSION="${PROJECT_VERSION}")
