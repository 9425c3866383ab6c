// /v1/session: who a browser is, and signing in and out (docs/reference/access-api.md). Admin loop.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/admin/api/guard/guard.h"
#include "gateway/admin/live/peers.h"
#include "gateway/admin/live/sign_out_relay.h"

namespace causeway::live {

class SessionApi {
public:
    SessionApi(api::Guard& guard, Peers& peers, SignOutRelay& relay)
        : guard_(guard), peers_(peers), relay_(relay) {}

    void show(api::Call& call);
    void sign_in(api::Call& call);
    void sign_out(api::Call& call);
    // Effect: answers with a cookie for a new sign-in with this token, or refuses the token.
    void begin(api::Call& call, const std::string& token, std::uint64_t ends_s);
    [[nodiscard]] bool is_secure(const io::HttpRequest& request) const;

private:
    void grant(api::Call& call, const access::SignIn& sign_in);
    [[nodiscard]] io::HttpResponse describe(const access::Principal& who, std::string_view by,
                                            const std::optional<access::SignIn>& sign_in) const;

    api::Guard& guard_;
    Peers& peers_;
    SignOutRelay& relay_;
};

}  // namespace causeway::live
