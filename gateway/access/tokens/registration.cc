#include "gateway/access/tokens/registration.h"

#include <algorithm>

#include "core/base/digits.h"
#include "core/crypto/crypto.h"
#include "core/message/usage.h"

namespace causeway::access {

std::string string_to_sign(const SignedRequest& request) {
    std::string text;
    for (const std::string_view part : {request.method, request.host, request.uri, request.query,
                                        request.algorithm, request.timestamp, request.nonce}) {
        text.append(part).append("\n");
    }
    return text + to_hex(crypto::sha256(request.body));
}

bool signed_by(const SignedRequest& request, const auth::Product& product, std::uint64_t now_s) {
    const auto shown = from_base64(request.signature);
    if (!shown || request.algorithm != kRegistrationAlgorithm || request.nonce.empty() ||
        request.nonce.size() > kNonceBytesMax) {
        return false;
    }
    const std::string text = string_to_sign(request);
    bool good = false;
    for (const auth::Credential& secret : product.registration.secrets) {
        const bool same = crypto::equal_secrets(
            crypto::hmac(crypto::Digest::kSha256, secret.value, text), *shown);
        good = good || (same && secret.live(now_s));
    }
    return good;
}

Nonces::Verdict Nonces::admit(std::string_view product, std::string_view timestamp,
                              std::string_view nonce, std::uint64_t now_s) {
    const auto spelled = whole_number(timestamp);
    const std::uint64_t at = spelled.value_or(0);
    if (!spelled || std::max(at, now_s) - std::min(at, now_s) > kRegistrationWindowS) {
        return Verdict::kTime;
    }
    while (!by_time_.empty() && by_time_.begin()->first + kRegistrationWindowS < now_s) {
        const std::string& oldest = by_time_.begin()->second;
        if (const auto count = of_product_.find(oldest.substr(0, oldest.find('\n')));
            --count->second == 0) {
            of_product_.erase(count);
        }
        seen_.erase(oldest);
        by_time_.erase(by_time_.begin());
    }
    std::string key = std::string(product).append("\n").append(timestamp).append("\n");
    key.append(nonce);
    if (seen_.contains(key)) {
        return Verdict::kReplayed;
    }
    const auto own = of_product_.find(std::string(product));
    if (fair_capacity({seen_.size(), count_max_}, own == of_product_.end() ? 0 : own->second) ==
        0) {
        return Verdict::kFull;
    }
    ++of_product_[std::string(product)];
    by_time_.emplace(at, key);
    seen_.insert(std::move(key));
    return Verdict::kFresh;
}

}  // namespace causeway::access
