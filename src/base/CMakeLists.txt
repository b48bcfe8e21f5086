ottla_module(base EXCEPTIONS HOT
    UNIT base64.cc buffer.cc check.cc dialer.cc file.cc frame_pool.cc growing_buffer.cc ip_address.cc java_text.cc
        json_string.cc metrics.cc name_cache.cc properties.cc protocol_map.cc rates.cc resource_settings.cc
        result.cc runtime.cc setting_values.cc settings/access.cc settings/groups.cc settings/quotas.cc
    UNIT iso_duration.cc listener_settings.cc printable.cc settings/logs.cc settings/network.cc settings/oauth.cc
        settings/process.cc settings/quorum.cc settings/remote_storage.cc settings/replication.cc
        settings/requests.cc settings/sasl.cc settings/share_delivery.cc settings/share_groups.cc
        settings/tls.cc settings/transactions.cc
        settings/admin.cc settings_document.cc sync.cc transport.cc uuid.cc
    UNIT settings.cc settings/resources.cc
    UNIT settings/topic.cc
    UNIT crc32c.cc
    UNIT json.cc
    UNIT version.cc
    LINK OpenSSL::Crypto ${BOOST_JSON_LIBRARY})
set_source_files_properties(version.cc PROPERTIES COMPILE_DEFINITIONS OTTLA_VERSION="${PROJECT_VERSION}")
target_sources(ottla_base PRIVATE ${CMAKE_SOURCE_DIR}/cmake/fmt_format_to.cc)
