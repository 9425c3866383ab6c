#include "gateway/access/auth/certified.h"

#include <algorithm>

#include "core/message/usage.h"

namespace causeway::auth {

bool CertifiedDevice::is_possible(const Certificate& certificate, const ListenerPolicy& listener) {
    return !listener.user_products.empty() || !named_device(certificate).empty();
}

std::unique_ptr<CertifiedDevice> CertifiedDevice::of(const Certificate& certificate,
                                                     const ListenerPolicy& listener,
                                                     const Catalogue& catalogue) {
    std::string key = named_device(certificate);
    const bool names_product = !key.empty();
    const auto users = std::ranges::find_if(listener.user_products, [&](const std::string& name) {
        const auto product = catalogue.product(name);
        return product != nullptr && product->auth.has(Scheme::kX509);
    });
    if (key.empty() && users != listener.user_products.end()) {
        key = Naming{*users}.key_of(certificate.common_name);
    }
    if (key.empty()) {
        return nullptr;
    }
    auto certified = std::make_unique<CertifiedDevice>();
    certified->certificate_ = certificate;
    certified->key_ = std::move(key);
    certified->names_product_ = names_product;
    return certified;
}

void CertifiedDevice::set_record(const Device* device, std::uint64_t now_s) {
    has_record_ = device != nullptr;
    of_record_ = Denial::kNone;
    until_s_ = 0;
    if (device == nullptr) {
        return;
    }
    Claim claim;
    claim.scheme = Scheme::kX509;
    claim.certificate_names = true;
    Presented presented;
    presented.certificate = &certificate_;
    std::string fingerprint;
    of_record_ = prove(claim, presented, *device, {}, now_s, fingerprint);
    if (of_record_ == Denial::kNone && !device->enabled) {
        of_record_ = Denial::kDisabled;
    }
    until_s_ = until_of(Scheme::kX509, fingerprint, *device);
}

Denial CertifiedDevice::denial(const Catalogue& catalogue, std::uint64_t now_s) const {
    if (!has_record_ && is_enrolled(certificate_)) {
        return Denial::kUnknownDevice;
    }
    if (!names_product_ && !has_record_) {  // Its CN may have nothing to do with the users.
        return Denial::kNone;
    }
    if (find_ban(catalogue, {}, {}, key_, now_s) != nullptr) {
        return Denial::kBanned;
    }
    const auto product = catalogue.product(owner_in(key_));
    if (product == nullptr) {
        return Denial::kNone;
    }
    // A record that was deleted cannot be told from one that was never made.
    if (!has_record_ && product->auth.has(Scheme::kX509) && !product->any_certificate) {
        return Denial::kUnknownDevice;
    }
    return product->enabled ? of_record_ : Denial::kDisabled;
}

std::uint64_t CertifiedDevice::ends_s() const {
    const auto [first, last] = std::minmax(certificate_.ends_s, until_s_);
    return first == 0 ? last : first;
}

}  // namespace causeway::auth
