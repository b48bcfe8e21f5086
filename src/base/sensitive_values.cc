// SPDX-License-Identifier: Apache-2.0
#include "base/sensitive_values.h"

#include <algorithm>
#include <cctype>
#include <functional>
#include <vector>

#include "base/java_text.h"
#include "base/listener_settings.h"
#include "base/sensitive_settings.h"
#include "base/settings/network.h"

namespace ottla {
namespace {

/// Whether `word` at `at` is neither part of a longer word nor of a setting's name.
bool stands_alone(std::string_view text, size_t at, std::string_view word) {
    const auto is_letter = [text](size_t i) {
        return i < text.size() && std::isalnum(static_cast<unsigned char>(text[i])) != 0;
    };
    const size_t end = at + word.size();
    const bool continues = is_letter(end) || (is_letter(end + 1) && text[end] == '.');
    const bool is_continuation =
        at > 0 && (is_letter(at - 1) || (at > 1 && text[at - 1] == '.' && is_letter(at - 2)));
    return !continues && !is_continuation;
}

void hide_word(std::string& text, std::string_view word) {
    for (size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
        if (!stands_alone(text, at, word)) continue;
        text.replace(at, word.size(), kHiddenValue);
        at += kHiddenValue.size() - 1;
    }
}

/// The values that are set, and their items. No error quotes a password, and a login module has common words.
std::vector<std::string> sensitive_texts(const Settings& settings) {
    const SensitiveSettings sensitive(settings);
    std::vector<std::string> prefixes{""};
    for (const std::string& pair : split_list(settings.text(setting::kListenerSecurityProtocolMap)))
        prefixes.push_back(listener_prefix(java_trim(pair.substr(0, pair.find(':')))));
    std::vector<std::string> texts;
    for (const Setting& row : broker_settings()) {
        if (row.type == SettingType::password || row.type == SettingType::boolean) continue;
        for (const std::string& prefix : prefixes) {
            const std::string name = prefix + std::string(row.name);
            if (!settings.is_set(name) || !sensitive.is_listed(name)) continue;
            std::string value = settings.find(name).value_or("");
            texts.push_back(value);
            std::ranges::replace(value, ';', ',');
            for (std::string& item : split_list(value)) texts.push_back(std::move(item));
        }
    }
    return texts;
}

}  // namespace

std::string without_sensitive_values(std::string error, const Settings& settings) {
    constexpr size_t kMinLength = 3;
    std::vector<std::string> texts = sensitive_texts(settings);
    std::ranges::sort(texts, std::greater(), [](const std::string& text) { return text.size(); });
    for (const std::string& text : texts) {
        if (text.size() >= kMinLength) hide_word(error, text);
    }
    return SensitiveSettings(settings).scrubbed(error);
}

}  // namespace ottla
