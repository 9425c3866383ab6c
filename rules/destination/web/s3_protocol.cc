#include "rules/destination/web/s3_protocol.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <absl/strings/str_replace.h>
#include <absl/time/time.h>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/base/one_line.h"
#include "core/crypto/crypto.h"
#include "core/curl/url.h"
#include "rules/destination/web/web_client.h"

namespace causeway::rules {
namespace {

struct S3Error {
    std::string_view codes;  // each between blanks
    std::string_view group;
    std::string_view remedy;
};

constexpr std::array kS3Errors{
    S3Error{" InvalidAccessKeyId ", "login", R"(check "access_key" and "session_token")"},
    S3Error{" SignatureDoesNotMatch ", "login",
            R"(check "secret_key", and that no proxy changes the Host header or the path)"},
    S3Error{" ExpiredToken InvalidToken TokenRefreshRequired ", "login",
            R"(renew "access_key", "secret_key" and "session_token")"},
    S3Error{" RequestTimeTooSkewed ", "login", "this node's clock or the server's is wrong"},
    S3Error{" AuthorizationHeaderMalformed PermanentRedirect TemporaryRedirect InvalidRegion "
            "IllegalLocationConstraintException ",
            "bucket", R"("region" and "url" must be those of the bucket)"},
    S3Error{" NoSuchBucket InvalidBucketName ", "bucket",
            R"(create it, or correct "bucket" or "addressing")"},
    S3Error{" AccessDenied AllAccessDisabled ", "bucket",
            "see that the bucket exists, and that the key has s3:PutObject in it"},
    S3Error{" EntityTooLarge ", "object", R"(lower "max_bytes" in "batch")"},
    S3Error{" KeyTooLongError InvalidURI InvalidObjectName XMinioInvalidObjectName ", "key",
            R"(check the action's "folder" and the sink's "object_key")"},
};

std::string sha256_hex(std::string_view bytes) { return to_hex(crypto::sha256(bytes)); }

// Such as "20260105T093002Z".
std::string stamp_of(std::uint64_t ms) {
    return absl::FormatTime("%E4Y%m%dT%H%M%SZ", absl::FromUnixMillis(static_cast<std::int64_t>(ms)),
                            absl::UTCTimeZone());
}

// Servers, proxies and tools that copy objects to disks resolve dots and backslashes, and a listing
// cannot hold control characters. So the key itself has these percent-encoded, and no empty level.
std::string inert_key(std::string_view raw) {
    std::string key;
    for (const char& c : raw) {
        const bool begins_level = key.empty() || key.back() == '/';
        if (c == '.' && begins_level) {
            key += "%2E";
        } else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7F || c == '\\' || c == '%') {
            key += curl::escape({&c, 1});
        } else if (c != '/' || !begins_level) {
            key += c;
        }
    }
    return key;
}

// Precondition: all its headers are to be signed, and are in lower case and sorted.
void sign(curl::Call& call, const SinkSettings& settings, std::string_view path_and_query,
          const std::string& stamp, std::string_view body_hash) {
    std::string lines;
    std::string names;
    for (const auto& [name, value] : call.headers) {
        append_all(lines, name, ":", value, "\n");
        append_all(names, names.empty() ? "" : ";", name);
    }
    const std::string request =
        concat(call.method, "\n", path_and_query, "\n", lines, "\n", names, "\n", body_hash);
    const std::string scope =
        concat(stamp.substr(0, 8), "/", settings.text("region"), "/s3/aws4_request");
    call.headers.emplace_back(
        "authorization", concat("AWS4-HMAC-SHA256 Credential=", settings.text("access_key"), "/",
                                scope, ", SignedHeaders=", names, ", Signature=",
                                crypto::sigv4(settings.text("secret_key"), stamp, scope, request)));
}

}  // namespace

void append_object_line(const Record& record, std::string& out) {
    append_all(out, R"({"delivery_id":")", record.id, R"(","time":)", record.made_at_ms,
               R"(,"body":)");
    const auto from = static_cast<std::ptrdiff_t>(out.size());
    out += record.body;
    // JSON can have these only between its tokens.
    std::replace_if(
        out.begin() + from, out.end(), [](char c) { return c == '\n' || c == '\r'; }, ' ');
    out += "}\n";
}

std::string object_key(std::string_view pattern, const Record& first, std::string_view content) {
    const std::string stamp = stamp_of(first.made_at_ms);
    const std::vector<std::pair<std::string, std::string>> parts{
        {"${folder}", std::string(first.property(":folder"))},
        {"${year}", stamp.substr(0, 4)},
        {"${month}", stamp.substr(4, 2)},
        {"${day}", stamp.substr(6, 2)},
        {"${hour}", stamp.substr(9, 2)},
        {"${minute}", stamp.substr(11, 2)},
        {"${second}", stamp.substr(13, 2)},
        {"${unique}", concat(first.id, "-", sha256_hex(content).substr(0, 16))},
    };
    return inert_key(absl::StrReplaceAll(std::string(pattern), parts));
}

// libcurl 7.88 can sign too, but it leaves out the hash of the body, which S3 requires.
curl::Call signed_call(const SinkSettings& settings, const S3Request& request,
                       std::uint64_t now_ms) {
    curl::Call call;
    call.method = request.method;
    const auto url = curl::parse_url(settings.text("url"));
    if (!url) {
        return call;
    }
    const std::string& bucket = settings.text("bucket");
    const bool in_host = settings.text("addressing") == "virtual";
    const std::string host =
        concat(in_host ? bucket + "." : "", url->host, url->port.empty() ? "" : ":", url->port);
    const std::string path =
        concat(url->path.substr(0, url->path.find_last_not_of('/') + 1),
               in_host ? "" : "/" + bucket, in_host || !request.key.empty() ? "/" : "",
               absl::StrReplaceAll(curl::escape(request.key), {{"%2F", "/"}}));
    call.url =
        concat(url->scheme, "://", host, path, request.query.empty() ? "" : "?", request.query);
    const std::string stamp = stamp_of(now_ms);
    const std::string body_hash = sha256_hex(request.body);
    // A bucket with Object Lock asks for the MD5.
    const std::string md5 =
        request.body.empty() ? "" : crypto::hash(crypto::Digest::kMd5, request.body);
    call.headers = {{"content-md5", to_base64(md5)},
                    {"content-type", request.body.empty() ? "" : "application/gzip"},
                    {"host", host},
                    {"x-amz-content-sha256", body_hash},
                    {"x-amz-date", stamp},
                    {"x-amz-security-token", settings.text("session_token")}};
    std::erase_if(call.headers, [](const auto& header) { return header.second.empty(); });
    sign(call, settings, concat(path, "\n", request.query), stamp, body_hash);
    return call;
}

std::string_view s3_element(std::string_view xml, std::string_view name) {
    const std::size_t at = xml.find(concat("<", name, ">"));
    if (at == std::string_view::npos) {
        return {};
    }
    xml.remove_prefix(at + name.size() + 2);
    return xml.substr(0, xml.find('<'));
}

DeliveryOutcome s3_outcome(const curl::Reply& reply) {
    // A page that answers every request with 200, such as a server's console, has stored nothing.
    if (reply.status / 100 == 2 && reply.body.empty() && reply.fault == curl::Fault::kNone) {
        return delivered();
    }
    const std::string_view code = s3_element(reply.body, "Code");
    const std::string words =
        code.empty() ? reply.body : concat(code, ": ", s3_element(reply.body, "Message"));
    DeliveryOutcome outcome = retry_of(reply, words);
    const auto* known = std::ranges::find_if(kS3Errors, [&](const S3Error& error) {
        return error.codes.find(concat(" ", code, " ")) != std::string_view::npos;
    });
    if (known == kS3Errors.end()) {
        return outcome;
    }
    outcome.kind = known->group == "key" ? OutcomeKind::kPermanent : OutcomeKind::kRetry;
    outcome.reason = concat(known->group, ": ", first_words(words, kReasonBytesMax));
    outcome.detail = known->remedy;
    for (const std::string_view name : {"Region", "Endpoint", "ServerTime"}) {
        if (const std::string_view hint = s3_element(reply.body, name); !hint.empty()) {
            append_all(outcome.detail, "; the server names ", first_words(hint, 100));
        }
    }
    return outcome;
}

}  // namespace causeway::rules
