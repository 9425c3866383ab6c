// Dynamic registration in the two forms that Tencent's SDKs send (docs/start/from-tencent.md). Both
// answers are encrypted under the product's secret, so a replayed request tells nothing, and
// neither the time nor the nonce is checked: the C SDK makes both of its uptime where it has no
// clock. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "gateway/access/auth/product.h"
#include "gateway/access/tokens/registration.h"

namespace causeway::access {

class TencentRegistration {
public:
    // At the first path the signature is in the headers. The C SDK up to 3.2.3 has it in the body.
    static constexpr std::string_view kPath = "/device/register";
    static constexpr std::string_view kOlderPath = "/register/dev";
    static constexpr std::size_t kRandomBytes = 16;

    // Takes any request. One that cannot be read names no product, and is signed by none.
    explicit TencentRegistration(const SignedRequest& request);

    [[nodiscard]] const std::string& product() const { return product_; }
    [[nodiscard]] const std::string& device_name() const { return device_name_; }
    // Whether a live registration secret of the product has signed the request. The functions
    // below, except refusal(), may be called only after it has returned true.
    [[nodiscard]] bool verify(const auth::Product& product, std::uint64_t now_s);

    // A secret for the device, made of kRandomBytes and a tag by which has_made() knows it again.
    [[nodiscard]] std::string make_secret(std::string_view random, std::uint64_t last_seen_s) const;
    // Whether make_secret() has made the secret, for this device and under this product's secret,
    // and the device has not been seen since.
    [[nodiscard]] bool has_made(std::string_view secret, std::uint64_t last_seen_s) const;

    // The bodies of the answers, which the SDKs read only with the status 200.
    [[nodiscard]] std::string answer(std::string_view secret) const;
    [[nodiscard]] std::string refusal(int status, std::string_view why) const;

private:
    [[nodiscard]] bool is_signed_with(std::string_view product_secret) const;

    bool is_older_;
    std::string product_;
    std::string device_name_;
    std::string host_;
    std::string algorithm_;
    std::string signed_text_;  // In the newer form, this is what follows the host.
    std::string signature_;    // bytes
    std::string product_secret_;
};

}  // namespace causeway::access
