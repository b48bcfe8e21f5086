// SPDX-License-Identifier: Apache-2.0
// A certificate authority for tests. Its times are hours since kPkiEpoch.
#pragma once

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <vector>

#include "security/key_store.h"
#include "security/openssl_handles.h"
#include "security/pem.h"

namespace ottla::test {

inline constexpr int64_t kPkiEpoch = 1'700'000'000;
inline constexpr int64_t kPkiCentury = 876'000;

inline WallTime at_hour(int64_t hour) { return WallTime{(kPkiEpoch + hour * 3600) * 1000}; }

struct CertificateOrder {
    std::string name = "node";
    std::string usage = "serverAuth,clientAuth";
    std::string hosts = "DNS:localhost,IP:127.0.0.1";
    int64_t from = 0;
    int64_t until = kPkiCentury;
    bool is_authority = false;
    /// Every authority counts from the same number, as many real ones do.
    long serial = 0;
};

/// A key with its certificate.
class Holder {
public:
    /// A root.
    explicit Holder(const std::string& name, int64_t until = kPkiCentury)
        : Holder({.name = name, .until = until, .is_authority = true, .serial = 1}, nullptr) {}

    Holder issue(CertificateOrder order = {}) {
        order.serial = ++last_serial_;
        return {order, this};
    }
    Holder intermediate(const std::string& name, int64_t until = kPkiCentury) {
        return issue({.name = name, .until = until, .is_authority = true});
    }

    [[nodiscard]] std::string pem() const {
        return security::to_pem(
            {.label = "CERTIFICATE", .der = security::to_der(i2d_X509, certificate_.get())});
    }
    /// `chain` follows its own certificate.
    [[nodiscard]] security::OwnKey own(const std::string& chain = {}) const {
        const std::string key = security::to_pem(
            {.label = "EC PRIVATE KEY", .der = security::to_der(i2d_PrivateKey, key_.get())});
        return security::read_own_key(key + pem() + chain, {}).value();
    }

    [[nodiscard]] std::string crl_der(const std::vector<const Holder*>& revoked,
                                      int64_t until = kPkiCentury,
                                      int64_t from = 0) const {
        const security::Crl list(X509_CRL_new());
        X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(certificate_.get()));
        X509_CRL_set1_lastUpdate(list.get(), time_of(from).get());
        X509_CRL_set1_nextUpdate(list.get(), time_of(until).get());
        for (const Holder* const one : revoked) {
            X509_REVOKED* const entry = X509_REVOKED_new();
            X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(one->certificate_.get()));
            X509_REVOKED_set_revocationDate(entry, time_of(0).get());
            X509_CRL_add0_revoked(list.get(), entry);
        }
        X509_CRL_sign(list.get(), key_.get(), EVP_sha256());
        return security::to_der(i2d_X509_CRL, list.get());
    }
    [[nodiscard]] std::string crl(const std::vector<const Holder*>& revoked,
                                  int64_t until = kPkiCentury,
                                  int64_t from = 0) const {
        return security::to_pem({.label = "X509 CRL", .der = crl_der(revoked, until, from)});
    }

private:
    using Time = std::unique_ptr<ASN1_TIME, security::Freed<ASN1_TIME_free>>;
    static Time time_of(int64_t hour) {
        return Time(ASN1_TIME_set(nullptr, kPkiEpoch + hour * 3600));
    }

    Holder(const CertificateOrder& order, const Holder* issuer)
        : key_(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")), certificate_(X509_new()) {
        const Holder& signer = issuer != nullptr ? *issuer : *this;
        X509* const made = certificate_.get();
        X509_set_version(made, X509_VERSION_3);
        ASN1_INTEGER_set(X509_get_serialNumber(made), order.serial);
        X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_UTF8,
                                   security::bytes_of(order.name),
                                   static_cast<int>(order.name.size()), -1, 0);
        X509_set_issuer_name(made, X509_get_subject_name(signer.certificate_.get()));
        X509_set1_notBefore(made, time_of(order.from).get());
        X509_set1_notAfter(made, time_of(order.until).get());
        X509_set_pubkey(made, key_.get());
        X509V3_CTX context{};
        X509V3_set_ctx(&context, signer.certificate_.get(), made, nullptr, nullptr, 0);
        const auto extend = [&](int id, const std::string& value) {
            X509_EXTENSION* const extension =
                X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str());
            X509_add_ext(made, extension, -1);
            X509_EXTENSION_free(extension);
        };
        extend(NID_subject_key_identifier, "hash");
        if (issuer != nullptr) extend(NID_authority_key_identifier, "keyid");
        if (order.is_authority) {
            extend(NID_basic_constraints, "critical,CA:TRUE");
        } else {
            extend(NID_ext_key_usage, order.usage);
            extend(NID_subject_alt_name, order.hosts);
        }
        X509_sign(made, signer.key_.get(), EVP_sha256());
    }

    security::PrivateKey key_;
    security::Certificate certificate_;
    long last_serial_ = 1;
};

}  // namespace ottla::test
