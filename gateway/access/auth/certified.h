// What the registry has to say of a client that does not log in as a device, but whose certificate
// names one. Its permissions are its listener's, yet whatever shuts the device out holds for it
// too. Pure; any thread. docs/devices/devices.md, "Listeners without x509".
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/access/auth/admit.h"
#include "gateway/access/auth/authenticate.h"

namespace causeway::auth {

class CertifiedDevice {
public:
    // Null: the certificate names no device. Its CN alone names a user of the first of the node's
    // products of users that takes certificates.
    [[nodiscard]] static std::unique_ptr<CertifiedDevice> of(const Certificate& certificate,
                                                             const ListenerPolicy& listener,
                                                             const Catalogue& catalogue);
    // Whether of() may find a device, so that nothing can be decided without a catalogue.
    [[nodiscard]] static bool is_possible(const Certificate& certificate,
                                          const ListenerPolicy& listener);

    // Effect: denial() goes by this record from now on. Null: the device has none.
    void set_record(const Device* device, std::uint64_t now_s);
    // Why the client is shut out; kNone: it is not.
    [[nodiscard]] Denial denial(const Catalogue& catalogue, std::uint64_t now_s) const;
    // When the certificate, or its place in the record, ends. Seconds since 1970; 0: never.
    [[nodiscard]] std::uint64_t ends_s() const;
    [[nodiscard]] const Certificate& certificate() const { return certificate_; }
    [[nodiscard]] const std::string& key() const { return key_; }

private:
    Certificate certificate_;
    std::string key_;
    std::uint64_t until_s_ = 0;
    Denial of_record_ = Denial::kNone;
    bool has_record_ = false;
    bool names_product_ = false;
};

}  // namespace causeway::auth
