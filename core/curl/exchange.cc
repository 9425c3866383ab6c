#include "core/curl/exchange.h"

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "core/io/descriptors.h"
#include "core/io/http_message.h"

namespace causeway::curl {
namespace {

Fault fault_of(CURLcode code) {
    switch (code) {
        case CURLE_OK:
            return Fault::kNone;
        case CURLE_OPERATION_TIMEDOUT:
            return Fault::kTimeout;
        case CURLE_COULDNT_RESOLVE_HOST:
        case CURLE_COULDNT_CONNECT:
            return Fault::kConnect;
        case CURLE_SSL_CONNECT_ERROR:
        case CURLE_PEER_FAILED_VERIFICATION:
        case CURLE_SSL_CIPHER:
        case CURLE_SSL_CACERT_BADFILE:
        case CURLE_SSL_ISSUER_ERROR:
            return Fault::kTls;
        case CURLE_SSL_CERTPROBLEM:
            return Fault::kOwnCertificate;
        case CURLE_URL_MALFORMAT:
            return Fault::kRequest;
        default:
            return Fault::kTransport;
    }
}

// Whether a server says that it does not take our certificate, or wants one. With TLS 1.3 it does
// so when the handshake is over for us, so the code does not tell.
bool refuses_ours(std::string_view error) {
    const std::size_t alert = error.find(" alert ");
    return alert != std::string_view::npos &&
           (error.find("certificate", alert) != std::string_view::npos ||
            error.find("unknown ca", alert) != std::string_view::npos ||
            error.find("access denied", alert) != std::string_view::npos ||
            // What TLS 1.2 has for a client without one.
            error.find("handshake failure", alert) != std::string_view::npos);
}

curl_socket_t open_socket(void*, curlsocktype, curl_sockaddr* address) {
    const int made = ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
    if (made < 0) {
        return CURL_SOCKET_BAD;
    }
    const int placed = io::place_socket(made, io::SocketUse::kRequest);
    if (placed != made) {
        ::close(made);
    }
    return placed < 0 ? CURL_SOCKET_BAD : placed;
}

}  // namespace

Handle make_handle() {
    // libcurl's own first use of itself is not safe among threads everywhere.
    static const bool ready = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
    return Handle(ready ? curl_easy_init() : nullptr);
}

bool Exchange::set_up(const Call& call, std::string_view body) {
    set(CURLOPT_URL, call.url.c_str());
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_PROXY, "");  // nor one of the environment
    set(CURLOPT_FOLLOWLOCATION, 0L);
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_QUICK_EXIT, 1L);  // What is cut does not wait for the resolver's thread.
    const long timeout_ms = call.timeout_ms != 0 ? call.timeout_ms : options_.timeout_ms;
    set(CURLOPT_TIMEOUT_MS, options_.progress_renews ? 0L : timeout_ms);
    set(CURLOPT_CONNECTTIMEOUT_MS, timeout_ms);
    set(CURLOPT_TCP_KEEPALIVE, 1L);
    set(CURLOPT_OPENSOCKETFUNCTION, &open_socket);
    set(CURLOPT_USERAGENT, options_.user_agent.c_str());
    set(CURLOPT_WRITEFUNCTION, &Exchange::on_body);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_HEADERFUNCTION, &Exchange::on_header);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_ERRORBUFFER, error_);
    set_tls();
    add_header("Expect:");  // No waiting for «100 Continue».
    for (const auto& [name, value] : call.headers) {
        // "Name;" is how libcurl is told of a header without a value.
        add_header(value.empty() ? name + ";" : (name + ": ").append(value));
    }
    set(CURLOPT_HTTPHEADER, headers_.get());
    set_body(call.method, body);
    return good_;
}

void Exchange::set_tls() {
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(CURLOPT_SSL_VERIFYPEER, options_.verify_tls ? 1L : 0L);
    set(CURLOPT_SSL_VERIFYHOST, options_.verify_tls ? 2L : 0L);
    if (!options_.ca_file.empty()) {
        set(CURLOPT_CAINFO, options_.ca_file.c_str());
        set(CURLOPT_CAPATH, nullptr);  // else the system's count, too
        // Else libcurl goes on with what the file held for a day after it was changed.
        set(CURLOPT_CA_CACHE_TIMEOUT, 0L);
    } else if (const std::string file = system_ca_file(); !file.empty()) {
        set(CURLOPT_CAINFO, file.c_str());
    }
    if (!options_.cert_file.empty()) {
        set(CURLOPT_SSLCERT, options_.cert_file.c_str());
        set(CURLOPT_SSLKEY, options_.key_file.c_str());
    }
}

bool Exchange::trust(std::shared_ptr<const Authorities> authorities) {
    authorities_ = std::move(authorities);
    set(CURLOPT_CAINFO, nullptr);
    set(CURLOPT_CA_CACHE_TIMEOUT, 0L);  // A cached store would replace the one that is filled here.
    set(CURLOPT_SSL_CTX_FUNCTION, &Exchange::on_tls_context);
    set(CURLOPT_SSL_CTX_DATA, this);
    return good_;
}

CURLcode Exchange::on_tls_context(CURL*, void* context, void* exchange) {
    const Authorities& authorities = *static_cast<Exchange*>(exchange)->authorities_;
    return authorities.add_to(*static_cast<ssl_ctx_st*>(context)) ? CURLE_OK
                                                                  : CURLE_SSL_CACERT_BADFILE;
}

void Exchange::set_body(const std::string& method, std::string_view body) {
    if (method == "GET") {
        set(CURLOPT_HTTPGET, 1L);
        return;
    }
    set(CURLOPT_POST, 1L);
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    set(CURLOPT_POSTFIELDS, body.empty() ? "" : body.data());
    set(CURLOPT_CUSTOMREQUEST, method.c_str());
}

void Exchange::add_header(const std::string& line) {
    curl_slist* longer = curl_slist_append(headers_.get(), line.c_str());
    good_ = good_ && longer != nullptr;
    if (longer != nullptr) {
        // NOLINTNEXTLINE(bugprone-unused-return-value): the longer list begins with the former.
        static_cast<void>(headers_.release());
        headers_.reset(longer);
    }
}

std::size_t Exchange::on_body(char* data, std::size_t, std::size_t bytes, void* exchange) {
    auto& self = *static_cast<Exchange*>(exchange);
    std::string& kept = self.reply_.body;
    kept.append(data, std::min(bytes, self.options_.reply_bytes_kept - kept.size()));
    self.body_bytes_ += bytes;
    return self.body_bytes_ <= self.options_.reply_bytes_max ? bytes : 0;  // 0: cuts the transfer
}

std::size_t Exchange::on_header(char* data, std::size_t, std::size_t bytes, void* exchange) {
    constexpr std::string_view kRetryAfter = "retry-after:";
    auto& self = *static_cast<Exchange*>(exchange);
    self.head_bytes_ += bytes;
    if (self.head_bytes_ > self.options_.reply_bytes_max) {
        return 0;
    }
    const std::string_view line(data, bytes);
    if (line.starts_with("HTTP/")) {
        self.reply_.retry_after.clear();  // That of an interim answer does not count.
    } else if (io::equals_ignoring_case(line.substr(0, kRetryAfter.size()), kRetryAfter)) {
        self.reply_.retry_after = line.substr(kRetryAfter.size());
    }
    return bytes;
}

std::string Exchange::take_body() {
    long status = 0;
    curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &status);
    if (status != 200) {
        return {};
    }
    body_bytes_ = 0;
    return std::exchange(reply_.body, {});
}

Reply Exchange::finish(CURLcode code) {
    long status = 0;
    curl_easy_getinfo(easy_.get(), CURLINFO_RESPONSE_CODE, &status);
    reply_.status = status >= 200 ? static_cast<std::uint32_t>(status) : 0;
    char* location = nullptr;
    curl_easy_getinfo(easy_.get(), CURLINFO_REDIRECT_URL, &location);
    reply_.location = location == nullptr ? "" : location;
    reply_.fault = fault_of(code);
    if (code != CURLE_OK) {
        reply_.error = error_[0] != '\0' ? error_ : curl_easy_strerror(code);
        reply_.fault = refuses_ours(reply_.error) ? Fault::kOwnCertificate : reply_.fault;
    }
    if (code == CURLE_SSL_CACERT_BADFILE && authorities_ && !authorities_->error().empty()) {
        reply_.error = authorities_->error();
    }
    return std::move(reply_);
}

Handle Exchange::take_handle() {
    curl_easy_reset(easy_.get());
    return std::move(easy_);
}

}  // namespace causeway::curl
