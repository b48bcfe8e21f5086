ottla_module(http COLD
    UNIT http.cc http_server.cc)
