# Beast stays in one translation unit. Its headers need exceptions, although its parser reports errors as codes.
ottla_module(http EXCEPTIONS COLD
    UNIT authentication.cc message.cc origin.cc request_parser.cc router.cc server.cc)
