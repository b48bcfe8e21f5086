// SPDX-License-Identifier: Apache-2.0
// Names made by OpenSSL; beside them what Java 17 says of the same bytes.
#include "security/certificate_name.h"

#include <gtest/gtest.h>

#include <memory>

#include "base/base64.h"
#include "security/crypto.h"

namespace ottla::security {
namespace {

std::string name_of(std::string_view encoded) {
    const std::string der = from_base64(encoded).value();
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    const std::unique_ptr<X509_NAME, void (*)(X509_NAME*)> name(
        d2i_X509_NAME(nullptr, &bytes, static_cast<long>(der.size())), &X509_NAME_free);
    return name ? certificate_name(*name) : "unreadable";
}

TEST(CertificateName, UnknownPartsHaveTheirNumberAndTheirValueInHex) {
    EXPECT_EQ(
        name_of("MGwxEzARBgoJkiaJk/"
                "IsZAEZFgNvcmcxETAPBgNVBAMMCGE9YiNjLCBkMQswCQYDVQQLDAIjeDEUMBIGCSqGSIb3"
                "DQEJARYFYUBiLmMxEjAQBgNVBAMMCcOp4oKs8J+YgDELMAkGA1UEBRMCMTI="),
        "2.5.4.5=#13023132,CN=é€😀,1.2.840.113549.1.9.1=#16056140622e63,OU=\\#x,CN=a\\=b\\#c\\, d,"
        "DC=org");
}

TEST(CertificateName, OuterBlanksAreEscapedAndSetsKeepTheirOrder) {
    EXPECT_EQ(name_of("MD8xFDASBgNVBAoMCyAgdHdvICBzcCAgMREwDwYDVQQDDAhkK2UiPD47XDEUMAgGA1UECwwBYTAI"
                      "BgNVBAsMAWI="),
              "OU=a+OU=b,CN=d\\+e\\\"\\<\\>\\;\\\\,O=\\ \\ two  sp\\ \\ ");
}

TEST(CertificateName, ANameWithoutPartsIsEmpty) { EXPECT_EQ(name_of("MAA="), ""); }

}  // namespace
}  // namespace ottla::security
