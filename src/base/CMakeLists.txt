ottla_module(base EXCEPTIONS
    UNIT buffer.cc check.cc dialer.cc file.cc frame_pool.cc growing_buffer.cc ip_address.cc json_string.cc
        listener_settings.cc metrics.cc name_cache.cc rates.cc resource_settings.cc result.cc runtime.cc
        settings_broker_l.cc
    UNIT base64.cc java_text.cc printable.cc properties.cc protocol_map.cc setting_values.cc settings.cc
        transport.cc uuid.cc settings_broker_a.cc
    UNIT sync.cc settings_resources.cc
    UNIT settings_topic.cc
    UNIT crc32c.cc
    UNIT json.cc
    LINK OpenSSL::Crypto ${BOOST_JSON_LIBRARY})
