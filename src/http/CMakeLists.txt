ottla_module(http
    SOURCES http.cc http_server.cc)
