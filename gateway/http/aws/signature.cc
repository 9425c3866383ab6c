#include "gateway/http/aws/signature.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"

namespace causeway::sqs {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";
constexpr std::string_view kInQuery = "X-Amz-";
constexpr std::ptrdiff_t kSignedHeadersMax = 64;

using Claims = std::map<std::string, std::string>;

// Without spaces at its ends, and with one for each run of them.
std::string squeezed(std::string_view text) {
    std::string out(text);
    absl::RemoveExtraAsciiWhitespace(&out);
    return out;
}

// Both ways of signing have the same parts, under the same names.
Claims claims_of(const Http& http) {
    Claims claims;
    if (std::string_view rest = http.header("Authorization"); rest.starts_with("AWS")) {
        const std::string_view algorithm = cut(rest, ' ');
        while (!rest.empty()) {
            std::string_view part = cut(rest, ',');
            const std::string name = squeezed(cut(part, '='));
            claims[name] = squeezed(part);
        }
        claims["Algorithm"] = algorithm;
        claims["Date"] = http.header("X-Amz-Date");
        claims.erase("Expires");  // it would not be signed here
        return claims;
    }
    for (auto& [name, value] : pairs_of(http.query).value_or(Pairs())) {
        if (name.starts_with(kInQuery)) {
            claims[name.substr(kInQuery.size())] = std::move(value);
        }
    }
    return claims;
}

// Since 1970; 0: it is no time.
std::uint64_t seconds_of(std::string_view time) {
    if (time.size() != 16 || time[8] != 'T' || time[15] != 'Z') {
        return 0;
    }
    const auto day = static_cast<unsigned>(whole_number(time.substr(0, 8)).value_or(0));
    const auto clock = whole_number(time.substr(9, 6));
    const auto date = std::chrono::year(static_cast<int>(day / 10'000)) /
                      std::chrono::month(day / 100 % 100) / std::chrono::day(day % 100);
    if (!clock || !date.ok() || day < 19'700'101) {
        return 0;
    }
    const auto days =
        static_cast<std::uint64_t>(std::chrono::sys_days{date}.time_since_epoch().count());
    return days * 86'400 + *clock / 10'000 * 3'600 + *clock / 100 % 100 * 60 + *clock % 100;
}

std::string scope_of(const Signature& signature) {
    return signature.time.substr(0, 8) + "/" + signature.region + "/sqs/aws4_request";
}

std::string escaped(std::string_view text, std::string_view kept = "-_.~") {
    std::string out;
    for (const char& c : text) {
        const std::string_view one(&c, 1);
        if (is_word(one, 1, kept)) {
            out += c;
        } else {
            out.append("%").append(absl::AsciiStrToUpper(to_hex(one)));
        }
    }
    return out;
}

std::string canonical_query(Pairs pairs) {
    std::erase_if(pairs, [](const auto& pair) { return pair.first == "X-Amz-Signature"; });
    for (auto& pair : pairs) {
        pair = {escaped(pair.first), escaped(pair.second)};
    }
    std::sort(pairs.begin(), pairs.end());
    std::string out;
    for (const auto& [name, value] : pairs) {
        out.append(out.empty() ? "" : "&").append(name).append("=").append(value);
    }
    return out;
}

std::string canonical_headers(const Http& http, std::string_view names) {
    std::string out;
    while (!names.empty()) {
        const std::string_view name = cut(names, ';');
        out.append(name);
        char separator = ':';
        for (const auto& [one, value] : http.headers) {
            if (same_letters(one, name)) {
                out.append(1, std::exchange(separator, ',')).append(squeezed(value));
            }
        }
        out += '\n';
    }
    return out;
}

bool covers_enough(const Signature& signature, const Http& http) {
    const std::string names = ";" + signature.headers + ";";
    return std::count(names.begin(), names.end(), ';') <= kSignedHeadersMax + 1 &&
           names.find(";host;") != std::string::npos &&
           (http.header("X-Amz-Target").empty() ||
            names.find(";x-amz-target;") != std::string::npos);
}

}  // namespace

Or<std::optional<Signature>> signature_of(const Http& http) {
    Claims claims = claims_of(http);
    if (claims.empty()) {
        return std::nullopt;
    }
    if (claims["Algorithm"] != kAlgorithm) {
        return refuse(kIncompleteSignature, "sign with Signature Version 4, ", kAlgorithm);
    }
    Signature signature;
    std::string_view rest = claims["Credential"];
    signature.key_id = cut(rest, '/');
    const std::string_view scope = rest;
    cut(rest, '/');
    signature.region = cut(rest, '/');
    signature.time = claims["Date"];
    signature.time_s = seconds_of(signature.time);
    signature.headers = claims["SignedHeaders"];
    signature.hex = claims["Signature"];
    if (claims.contains("Expires")) {
        signature.life_s = whole_number(claims["Expires"]).value_or(0);
    }
    if (signature.time_s == 0) {
        return refuse(kIncompleteSignature, "X-Amz-Date must be a time such as 20260105T093002Z");
    }
    if (!is_word(signature.region, 64) || scope != scope_of(signature)) {
        return refuse(
            kIncompleteSignature,
            "Credential must be KEY/DAY/REGION/sqs/aws4_request, with the day of X-Amz-Date");
    }
    if (!covers_enough(signature, http)) {
        return refuse(
            kIncompleteSignature,
            "SignedHeaders must name host, x-amz-target if that is sent, and at most 64 in all");
    }
    if (signature.life_s == 0 || signature.life_s > kPresignedMaxS) {
        return refuse(kIncompleteSignature, "X-Amz-Expires must be from 1 to 604800 seconds");
    }
    return signature;
}

Or<void> verify(const Signature& signature, const Http& http, std::string_view secret,
                std::uint64_t now_s) {
    const auto query = pairs_of(http.query);
    const std::string request = std::string(http.method) + "\n" + escaped(http.path, "-_.~/") +
                                "\n" + canonical_query(query.value_or(Pairs())) + "\n" +
                                canonical_headers(http, signature.headers) + "\n" +
                                signature.headers + "\n" + to_hex(crypto::sha256(http.body));
    const std::string wanted = crypto::sigv4(secret, signature.time, scope_of(signature), request);
    if (!query || secret.empty() || !crypto::equal_secrets(wanted, signature.hex)) {
        return refuse(kWrongSignature,
                      "the signature does not match: check the secret access key, and that no "
                      "proxy changes the Host header or the path");
    }
    const bool early = signature.time_s > now_s + kSkewMaxS;
    if (early || now_s > signature.time_s + signature.life_s) {
        return refuse(kRequestExpired, "the request was signed at ", signature.time, ", which is ",
                      std::to_string(early ? signature.time_s - now_s : now_s - signature.time_s),
                      early ? " s ahead of" : " s behind",
                      " this node's clock: check both clocks, and sign it again");
    }
    return {};
}

}  // namespace causeway::sqs
