// /v1/session/provider: signing in by OpenID Connect, with an authorization code and PKCE
// (docs/decisions/0071-identity-providers.md). A sign-in that the provider vouches for gets a token
// of the cluster, and is then like any other. Admin loop.
#pragma once

#include <list>
#include <memory>
#include <string>

#include "cluster/node/node.h"
#include "core/curl/client.h"
#include "core/io/timer.h"
#include "gateway/admin/live/session_api.h"

namespace causeway::live {

class ProviderApi {
public:
    ProviderApi(io::Loop& loop, node::Node& node, api::Guard& guard, SessionApi& sessions);

    void show(api::Call& call);
    // Answers where the browser is to go.
    void begin(api::Call& call);
    // Takes the code with which the browser has come back.
    void finish(api::Call& call);

private:
    // A sign-in that waits for the provider.
    struct Exchange {
        api::Call call;
        access::OidcAttempt attempt;
        std::string form{};      // sent to the token endpoint
        std::string tokens{};    // its answer
        std::string userinfo{};  // empty: that endpoint was not asked
        bool awaited_keys = false;
    };
    // The control group has its token, and this node is yet to hear of that.
    struct Granted {
        api::Call call;
        std::string token;
        std::uint64_t ends_s = 0;
        MonoMs give_up_at = 0;
    };

    // The body's redirect_uri. Empty: the call is answered.
    std::string redirect_of(api::Call& call, const api::Json& body);
    void judge(const std::shared_ptr<Exchange>& exchange);
    void ask_userinfo(const std::shared_ptr<Exchange>& exchange, access::OidcRefusal refusal);
    void make_token(api::Call call, const access::Principal& who);
    void answer_granted();
    void refuse(api::Call& call, const access::OidcRefusal& refusal);

    io::Loop& loop_;
    node::Node& node_;
    api::Guard& guard_;
    const access::OidcPolicy& policy_;
    callout::Issuer* issuer_;  // null: there is no provider
    SessionApi& sessions_;
    std::list<Granted> granted_;
    io::Timer timer_;
    std::unique_ptr<curl::Client> client_;
};

}  // namespace causeway::live
