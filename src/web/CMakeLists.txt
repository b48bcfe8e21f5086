ottla_module(web PROTOCOL
    UNIT api_error.cc api_listener.cc authenticator.cc credentials.cc forwarded_calls.cc local_client.cc)
