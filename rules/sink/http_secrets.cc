#include "rules/sink/http_secrets.h"

#include <algorithm>
#include <string_view>

#include "core/curl/url.h"
#include "rules/sink/http_sink.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kSecretBytesMin = 4;  // a shorter one would blot out other words

bool tells_of_secret(std::string_view name) {
    constexpr std::string_view kWords[] = {"auth",     "key",    "token",     "secret",
                                           "password", "cookie", "credential"};
    return std::any_of(std::begin(kWords), std::end(kWords), [name](std::string_view word) {
        const auto at =
            std::search(name.begin(), name.end(), word.begin(), word.end(),
                        [](char a, char b) { return io::equals_ignoring_case({&a, 1}, {&b, 1}); });
        return at != name.end();
    });
}

bool comes_from_outside(std::string_view name, const HttpSinkOptions& options) {
    return std::any_of(options.headers.begin(), options.headers.end(), [name](const auto& header) {
        return header.value.from != SecretSource::From::kText &&
               io::equals_ignoring_case(header.name, name);
    });
}

// What stands behind the first `sign`; all of it without one.
std::string_view behind(std::string_view text, char sign) {
    const std::size_t at = text.find(sign);
    return at == std::string_view::npos ? text : text.substr(at + 1);
}

void add(std::vector<std::string>& secrets, std::string_view text) {
    if (text.size() >= kSecretBytesMin) {
        secrets.emplace_back(text);
    }
}

void add_url(std::vector<std::string>& secrets, std::string_view url, bool all) {
    url.remove_prefix(std::min(url.find("://") + 3, url.size()));
    const std::size_t mark = url.find('?');
    if (mark != std::string_view::npos) {
        std::string_view query = url.substr(mark + 1);
        add(secrets, query);
        while (!query.empty()) {
            const std::string_view one = query.substr(0, query.find('&'));
            add(secrets, behind(one, '='));
            query.remove_prefix(std::min(one.size() + 1, query.size()));
        }
    }
    std::string_view path = url.substr(0, mark);
    const std::string_view authority = path.substr(0, path.find('/'));
    if (const std::size_t at = authority.rfind('@'); at != std::string_view::npos) {
        const std::string_view user = authority.substr(0, at);
        add(secrets, user);
        add(secrets, behind(user, ':'));
    }
    path.remove_prefix(authority.size());
    while (!path.empty()) {
        path.remove_prefix(1);  // the slash
        const std::string_view segment = path.substr(0, path.find('/'));
        if (all || segment.size() >= curl::kKeyBytesMin) {
            add(secrets, segment);
        }
        path.remove_prefix(segment.size());
    }
}

}  // namespace

std::vector<std::string> secrets_in(const curl::Call& call, const HttpSinkOptions& options) {
    std::vector<std::string> secrets;
    for (const auto& [name, value] : call.headers) {
        if (tells_of_secret(name) || comes_from_outside(name, options)) {
            add(secrets, value);
            add(secrets, behind(value, ' '));  // of "Bearer …"
        }
    }
    add_url(secrets, call.url, options.url.from != SecretSource::From::kText);
    return secrets;
}

std::string without_secrets(std::string text, std::vector<std::string> secrets) {
    // One may be part of another.
    std::sort(secrets.begin(), secrets.end(),
              [](const auto& a, const auto& b) { return a.size() > b.size(); });
    for (const std::string& secret : secrets) {
        for (std::size_t at = text.find(secret); at != std::string::npos;
             at = text.find(secret, at)) {
            text.replace(at, secret.size(), curl::kHidden);
            at += curl::kHidden.size();
        }
    }
    return text;
}

}  // namespace causeway::rules
