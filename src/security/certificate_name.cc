// SPDX-License-Identifier: Apache-2.0
#include "security/certificate_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string_view>

namespace ottla::security {

namespace {

constexpr std::pair<int, std::string_view> kShortNames[] = {
    {NID_commonName, "CN"},      {NID_countryName, "C"},        {NID_localityName, "L"},
    {NID_organizationName, "O"}, {NID_userId, "UID"},           {NID_organizationalUnitName, "OU"},
    {NID_domainComponent, "DC"}, {NID_streetAddress, "STREET"}, {NID_stateOrProvinceName, "ST"}};

std::string hex_of(const ASN1_STRING& value) {
    ASN1_TYPE whole{};
    whole.type = ASN1_STRING_type(&value);
    whole.value.asn1_string = const_cast<ASN1_STRING*>(&value);  // Only read.
    unsigned char* bytes = nullptr;
    const int size = i2d_ASN1_TYPE(&whole, &bytes);
    std::string text = "#";
    for (int i = 0; i < size; ++i) text += fmt::format("{:02x}", bytes[i]);
    OPENSSL_free(bytes);
    return text;
}

/// Nothing for what is no text.
std::optional<std::string> text_of(const ASN1_STRING& value) {
    constexpr int kTexts[] = {V_ASN1_PRINTABLESTRING, V_ASN1_T61STRING, V_ASN1_IA5STRING,
                              V_ASN1_GENERALSTRING,   V_ASN1_BMPSTRING, V_ASN1_UTF8STRING};
    if (std::ranges::find(kTexts, ASN1_STRING_type(&value)) == std::end(kTexts))
        return std::nullopt;
    unsigned char* bytes = nullptr;
    const int size = ASN1_STRING_to_UTF8(&bytes, &value);
    if (size < 0) return std::nullopt;
    std::string text(reinterpret_cast<const char*>(bytes), static_cast<size_t>(size));
    OPENSSL_free(bytes);
    return text;
}

std::string escaped(std::string_view text) {
    const size_t first = std::min(text.find_first_not_of(' '), text.size());
    const size_t last = text.find_last_not_of(' ');
    std::string result;
    for (size_t at = 0; at < text.size(); ++at) {
        const char c = text[at];
        const bool is_outer_blank = at < first || at > last;
        if (c == '\0') {
            result += "\\00";
            continue;
        }
        if (is_outer_blank || std::string_view(",=+<>#;\"\\").contains(c)) result += '\\';
        result += c;
    }
    return result;
}

std::string part_of(const X509_NAME_ENTRY& entry) {
    const ASN1_OBJECT* const type = X509_NAME_ENTRY_get_object(&entry);
    const ASN1_STRING& value = *X509_NAME_ENTRY_get_data(&entry);
    const auto* const known = std::ranges::find(kShortNames, OBJ_obj2nid(type),
                                                [](const auto& row) { return row.first; });
    if (known != std::end(kShortNames)) {
        const auto text = text_of(value);
        return fmt::format("{}={}", known->second, text ? escaped(*text) : hex_of(value));
    }
    char number[128];
    OBJ_obj2txt(number, sizeof(number), type, 1);
    return fmt::format("{}={}", number, hex_of(value));
}

}  // namespace

std::string certificate_name(const X509_NAME& name) {
    std::string text;
    for (int end = X509_NAME_entry_count(&name); end > 0;) {
        // Parts of one set stay in their order.
        const int set = X509_NAME_ENTRY_set(X509_NAME_get_entry(&name, end - 1));
        int begin = end - 1;
        while (begin > 0 && X509_NAME_ENTRY_set(X509_NAME_get_entry(&name, begin - 1)) == set)
            --begin;
        for (int at = begin; at < end; ++at) {
            if (!text.empty()) text += at == begin ? ',' : '+';
            text += part_of(*X509_NAME_get_entry(&name, at));
        }
        end = begin;
    }
    return text;
}

}  // namespace ottla::security
