// SPDX-License-Identifier: Apache-2.0
#include "io/gssapi_session.h"

#include <fmt/format.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <sasl/sasl.h>

#include <array>
#include <bit>
#include <mutex>
#include <vector>

namespace ottla::io {

namespace {

constexpr const char* kMechanism = "GSSAPI";

/// Cyrus declares callbacks of all signatures as int(void).
template <class Function>
sasl_callback_t callback(unsigned long id, Function* function, void* context = nullptr) {
    return {id, std::bit_cast<decltype(sasl_callback_t::proc)>(function), context};
}

/// No other plugin is loaded, and no configuration file of Cyrus.
int verify_file(void*, const char* file, sasl_verify_type_t type) {
    const bool is_wanted =
        type == SASL_VRFY_PLUGIN && std::string_view(file).contains("libgssapiv2");
    return is_wanted ? SASL_OK : SASL_CONTINUE;
}

/// Kerberos' reason for a failure reaches only Cyrus' log.
int keep_failure(void* failure, int level, const char* message) {
    if (failure != nullptr && level <= SASL_LOG_FAIL) *static_cast<std::string*>(failure) = message;
    return SASL_OK;
}

/// Cyrus trims blanks from names afterwards, which would make one user of two principals.
int keep_principal(sasl_conn_t*,
                   void* principal,
                   const char* name,
                   unsigned size,
                   unsigned flags,
                   const char*,
                   char* out,
                   unsigned capacity,
                   unsigned* out_size) {
    const std::string text = size == 0 ? std::string(name) : std::string(name, size);
    if (text.size() >= capacity) return SASL_BUFOVER;
    if ((flags & SASL_CU_AUTHID) != 0) *static_cast<std::string*>(principal) = text;
    out[text.copy(out, text.size())] = '\0';
    *out_size = static_cast<unsigned>(text.size());
    return SASL_OK;
}

/// As in Kafka the authorization id is ignored: the user is who the ticket names.
int ignore_authorization_id(sasl_conn_t*,
                            void*,
                            const char*,
                            unsigned,
                            const char*,
                            unsigned,
                            const char*,
                            unsigned,
                            propctx*) {
    return SASL_OK;
}

int no_authorization_id(void*, int, const char** result, unsigned* size) {
    *result = "";
    if (size != nullptr) *size = 0;
    return SASL_OK;
}

Status initialize_cyrus() {
    sasl_set_mutex([]() -> void* { return new std::mutex; },
                   [](void* mutex) {
                       static_cast<std::mutex*>(mutex)->lock();
                       return SASL_OK;
                   },
                   [](void* mutex) {
                       static_cast<std::mutex*>(mutex)->unlock();
                       return SASL_OK;
                   },
                   [](void* mutex) { delete static_cast<std::mutex*>(mutex); });
    static const std::array kCallbacks = {callback(SASL_CB_VERIFYFILE, verify_file),
                                          callback(SASL_CB_LOG, keep_failure),
                                          sasl_callback_t{SASL_CB_LIST_END, nullptr, nullptr}};
    if (sasl_server_init(kCallbacks.data(), "ottla") == SASL_OK &&
        sasl_client_init(kCallbacks.data()) == SASL_OK) {
        for (const char** name = sasl_global_listmech(); name != nullptr && *name != nullptr;
             ++name) {
            if (std::string_view(*name) == kMechanism) return {};
        }
    }
    return fail(ErrorCode::invalid_config,
                "the GSSAPI plugin of Cyrus SASL is not installed (Debian and Ubuntu: "
                "libsasl2-modules-gssapi-mit)");
}

std::string status_text(OM_uint32 major, OM_uint32 minor) {
    OM_uint32 ignored = 0;
    OM_uint32 more = 0;
    gss_buffer_desc buffer{};
    gss_display_status(&ignored, minor != 0 ? minor : major,
                       minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, nullptr, &more, &buffer);
    std::string text(static_cast<const char*>(buffer.value), buffer.length);
    gss_release_buffer(&ignored, &buffer);
    return text;
}

using Store = std::vector<gss_key_value_element_desc>;

Result<gss_cred_id_t> acquire(std::string principal, gss_cred_usage_t usage, Store store) {
    std::erase_if(store, [](const auto& element) { return *element.value == '\0'; });
    OM_uint32 major = GSS_S_COMPLETE;
    OM_uint32 minor = 0;
    gss_name_t name = nullptr;
    gss_buffer_desc text{principal.size(), principal.data()};
    if (!principal.empty())
        major = gss_import_name(&minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &name);
    gss_cred_id_t credential = nullptr;
    if (major == GSS_S_COMPLETE) {
        const gss_key_value_set_desc from{static_cast<OM_uint32>(store.size()), store.data()};
        gss_OID_set_desc kerberos_only{1, gss_mech_krb5};
        OM_uint32 lifetime = 0;  // Asking for it makes the library get a ticket now.
        major =
            gss_acquire_cred_from(&minor, name, 0, &kerberos_only, usage,
                                  store.empty() ? nullptr : &from, &credential, nullptr, &lifetime);
    }
    const std::string why = major == GSS_S_COMPLETE ? "" : status_text(major, minor);
    gss_release_name(&minor, &name);
    if (major == GSS_S_COMPLETE) return credential;
    return fail(ErrorCode::invalid_config,
                fmt::format("no Kerberos credentials for {}: {}",
                            principal.empty() ? "the default principal" : principal, why));
}

Result<gss_cred_id_t> client_credential(const KerberosLogin& login) {
    if (login.uses_ticket_cache) {
        auto cached =
            acquire(login.principal, GSS_C_INITIATE, {{"ccache", login.ticket_cache.c_str()}});
        if (cached || !login.uses_keytab) return cached;
    }
    // All sessions of the process share these tickets. The library gets new ones after half their lifetime, and keeps
    // the old ones while the KDC is down.
    const std::string cache = fmt::format("MEMORY:{}:{}", login.keytab, login.principal);
    return acquire(login.principal, GSS_C_INITIATE,
                   {{"client_keytab", login.keytab.c_str()}, {"ccache", cache.c_str()}});
}

std::string default_realm() {
    krb5_context context = nullptr;
    if (krb5_init_context(&context) != 0) return {};
    char* name = nullptr;
    std::string realm = krb5_get_default_realm(context, &name) == 0 ? name : "";
    krb5_free_default_realm(context, name);
    krb5_free_context(context);
    return realm;
}

}  // namespace

struct GssapiSession::Handles {
    sasl_conn_t* connection = nullptr;
    gss_cred_id_t credential = nullptr;
    std::string principal;
    std::string failure;
    const std::array<sasl_callback_t, 5> callbacks = {
        callback(SASL_CB_LOG, keep_failure, &failure),
        callback(SASL_CB_CANON_USER, keep_principal, &principal),
        callback(SASL_CB_PROXY_POLICY, ignore_authorization_id),
        callback(SASL_CB_USER, no_authorization_id),
        sasl_callback_t{SASL_CB_LIST_END, nullptr, nullptr}};
};

GssapiSession::GssapiSession(Side side, KerberosLogin login, std::string host)
    : side_(side),
      login_(std::move(login)),
      host_(std::move(host)),
      handles_(std::make_unique<Handles>()) {}

GssapiSession::~GssapiSession() {
    OM_uint32 ignored = 0;
    if (handles_->connection != nullptr) sasl_dispose(&handles_->connection);
    if (handles_->credential != nullptr) gss_release_cred(&ignored, &handles_->credential);
}

Status GssapiSession::open() {
    static const Status kInitialized = initialize_cyrus();
    if (!kInitialized) return kInitialized;
    Handles& own = *handles_;
    sasl_security_properties_t properties{};  // No security layer: Kafka has none.
    int code = SASL_OK;
    if (side_ == Side::server) {
        TRY(own.credential,
            acquire(login_.principal, GSS_C_ACCEPT, {{"keytab", login_.keytab.c_str()}}));
        // The credential says who we are. Without a host name Cyrus would ask the DNS for one.
        code = sasl_server_new(login_.service.c_str(), "localhost", nullptr, nullptr, nullptr,
                               own.callbacks.data(), 0, &own.connection);
    } else {
        TRY(own.credential, client_credential(login_));
        properties.security_flags = SASL_SEC_MUTUAL_AUTH;
        code = sasl_client_new(login_.service.c_str(), host_.c_str(), nullptr, nullptr,
                               own.callbacks.data(), 0, &own.connection);
    }
    if (code == SASL_OK) code = sasl_setprop(own.connection, SASL_SEC_PROPS, &properties);
    if (code == SASL_OK) code = sasl_setprop(own.connection, SASL_GSS_CREDS, own.credential);
    if (code == SASL_OK) return {};
    return fail(ErrorCode::invalid_config,
                fmt::format("Cyrus SASL: {}", sasl_errstring(code, nullptr, nullptr)));
}

Result<GssapiStep> GssapiSession::step(std::string_view token) {
    Handles& own = *handles_;
    if (own.connection == nullptr) TRY_STATUS(open());
    const bool is_first = !std::exchange(is_started_, true);
    const auto size = static_cast<unsigned>(token.size());
    const char* out = nullptr;
    unsigned out_size = 0;
    int code = SASL_OK;
    if (side_ == Side::server) {
        code = is_first ? sasl_server_start(own.connection, kMechanism, token.data(), size, &out,
                                            &out_size)
                        : sasl_server_step(own.connection, token.data(), size, &out, &out_size);
    } else {
        code =
            is_first
                ? sasl_client_start(own.connection, kMechanism, nullptr, &out, &out_size, nullptr)
                : sasl_client_step(own.connection, token.data(), size, nullptr, &out, &out_size);
    }
    if (code != SASL_OK && code != SASL_CONTINUE) {
        return fail(ErrorCode::sasl_authentication_failed,
                    own.failure.empty() ? sasl_errdetail(own.connection) : own.failure);
    }
    GssapiStep step{.token = std::string(out, out_size), .is_done = code == SASL_OK};
    if (step.is_done && side_ == Side::server) {
        step.default_realm = default_realm();
        // Cyrus removes the realm when it is the default one.
        step.principal =
            own.principal.contains('@') ? own.principal : own.principal + "@" + step.default_realm;
    }
    return step;
}

}  // namespace ottla::io
