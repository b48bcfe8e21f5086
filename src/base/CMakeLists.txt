ottla_module(base SOURCES buffer.cc check.cc crc32c.cc dialer.cc file.cc frame_pool.cc growing_buffer.cc ip_address.cc json_string.cc listener_settings.cc
    metrics.cc name_cache.cc printable.cc rates.cc resource_settings.cc result.cc runtime.cc settings.cc settings_broker_a.cc
    settings_broker_l.cc settings_resources.cc settings_topic.cc sync.cc transport.cc uuid.cc
    base64.cc java_text.cc json.cc properties.cc protocol_map.cc setting_values.cc
    LINK OpenSSL::Crypto ${BOOST_JSON_LIBRARY})
