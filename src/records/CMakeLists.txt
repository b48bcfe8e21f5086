ottla_module(records
    UNIT batch.cc codec.cc control.cc records.cc
    UNIT fast_gzip.cc
    UNIT snappy_framing.cc
    UNIT validate.cc
    LINK PkgConfig::zstd PkgConfig::lz4 Snappy::snappy ZLIB::ZLIB ${ISAL_LIBRARY})
