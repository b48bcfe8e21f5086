ottla_module(http
    UNIT http.cc http_server.cc)
