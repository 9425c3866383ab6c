#include "gateway/program/serve/access/issuer_setup.h"

#include <sys/stat.h>

#include <utility>

#include <absl/strings/ascii.h>
#include <spdlog/spdlog.h>

#include "certs/watch.h"
#include "core/base/secret_file.h"
#include "core/io/text_file.h"
#include "gateway/program/serve/process/data_folder.h"

namespace causeway::root {
namespace {

bool has_keys(const callout::Issuer& issuer) {
    const auto keys = issuer.keys();
    return keys != nullptr && !keys->keys().empty();
}

}  // namespace

FollowedIssuer::FollowedIssuer(io::Loop& loop, const callout::IssuerOptions& options,
                               const std::string& data_dir, std::string part,
                               std::function<void()> changed)
    : part_(std::move(part)),
      file_(data_dir + "/" + part_ + "-keys.json"),
      changed_(std::move(changed)),
      issuer_(loop, options, io::read_text(file_, 8 * auth::kJwksBytesMax).value_or(""),
              {[this](const std::string& text) { keep(text); }, [this] { tell_fault(); }}) {}

void FollowedIssuer::keep(const std::string& text) {
    spdlog::info("{}: the provider has {} keys now", part_, issuer_.keys()->keys().size());
    if (changed_) {
        changed_();
    }
    if (const auto written = write_private(file_, text); !written) {
        spdlog::warn("{}: the next start will need the provider: {}", part_,
                     written.error().message);
    }
}

void FollowedIssuer::tell_fault() const {
    if (issuer_.fault().empty()) {
        spdlog::info("{}: the provider answers again", part_);
    } else {
        spdlog::warn("{}: {}; {}", part_, issuer_.fault(),
                     has_keys(issuer_) ? "the keys before it stay" : "no token of it is taken");
    }
}

Standing FollowedIssuer::standing() const {
    return {
        part_, issuer_.fault(),
        has_keys(issuer_)
            ? "the identity provider gives no keys, so those it had are used; the log says why"
            : "the identity provider gives no keys, so its tokens are refused; the log says why"};
}

Result<> check_ca_file(const callout::IssuerOptions& options) {
    if (options.ca_file.empty()) {
        return {};
    }
    return certs::check_pem_authorities(options.ca_file);
}

Result<std::string> read_secret_file(const std::string& path) {
    constexpr std::size_t kSecretBytesMax = 8'192;
    auto text = io::read_text(path, kSecretBytesMax);
    struct stat file{};
    if (!text || ::stat(path.c_str(), &file) != 0) {
        return text;
    }
    const std::string fault = secret_file_fault(path, file.st_mode, file.st_uid);
    return fault.empty() ? text : fail(path + ": " + fault);
}

Result<access::OidcPolicy> read_oidc_files(const ApiAccessConfig& config) {
    if (const auto good = check_ca_file(config.issuer); !good) {
        return tl::unexpected(good.error());
    }
    access::OidcPolicy policy = config.oidc;
    const std::string& path = config.client_secret_file;
    if (path.empty()) {
        return policy;
    }
    auto text = read_secret_file(path);
    if (!text) {
        return fail("api.oidc.client_secret_file: " + text.error().message);
    }
    policy.client_secret = std::move(*text);
    absl::StripAsciiWhitespace(&policy.client_secret);
    if (policy.client_secret.empty()) {
        return fail("api.oidc.client_secret_file: " + path +
                    ": is empty; leave the key out for a public client");
    }
    return policy;
}

}  // namespace causeway::root
