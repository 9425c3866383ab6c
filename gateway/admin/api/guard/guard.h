// At the door of the HTTP API: who asks, whether they may, and the audit log, in which a change is
// announced before it is made and its result noted before it is answered. Made and
// destroyed on the main thread, where cookies and sign-ins are looked at too; any loop for the
// rest.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "core/io/http_server.h"
#include "core/io/loop.h"
#include "core/io/timer.h"
#include "gateway/access/callout/issuer.h"
#include "gateway/access/tokens/oidc.h"
#include "gateway/access/tokens/permit.h"
#include "gateway/access/tokens/sign_in.h"
#include "gateway/admin/api/guard/caller_shares.h"
#include "gateway/admin/api/guard/refusals.h"
#include "gateway/admin/audit/log.h"
#include "gateway/admin/registry/directory.h"
#include "gateway/admin/scopes/scope_guard.h"
#include "gateway/http/authorizer.h"

namespace causeway::api {

struct AccessOptions {
    // Everybody must show who they are. False, only where the API is bound to loopback: root and
    // the hub's own user are admins without credentials, and other users may read the metrics.
    bool required = false;
    // Whether the socket at this address of loopback is root's or that of the hub's own user. It
    // is called on every loop.
    std::function<bool(std::string_view peer)> is_own_user = [](std::string_view) { return false; };
    std::string data_dir;            // its full path, for the command line on this machine
    std::string local_token_sha256;  // of the token in the data directory; empty: none
    // By the name in the certificate («operator:NAME»); "*": any other.
    std::map<std::string, access::Role> operators;
    bool tls = false;  // of the API: only the cookie counts that no plain page can have set
    access::OidcPolicy oidc{};
    callout::Issuer* issuer = nullptr;  // of `oidc`, on the main thread; null: there is none
};

struct RefusedCounters {
    std::uint64_t unknown = 0;    // 401
    std::uint64_t forbidden = 0;  // 403
    std::uint64_t foreign = 0;    // 403: a web page elsewhere, or another name of this machine
};

class Guard final : public Authorizer {
public:
    // `log` may be null: nothing is recorded. All must outlive it, and no loop runs after its end.
    Guard(io::Loop& loop, AccessOptions options, const registry::Directory& directory,
          audit::Log* log, CallerShares shares = {}, std::optional<scopes::Hub> hub = {});
    ~Guard() override;
    Guard(const Guard&) = delete;
    Guard& operator=(const Guard&) = delete;

    // Authorizer.
    void admit(Call call, const Right& right, Handler go) override;
    void change(Call call, Handler go) override;
    sqs::Or<access::Principal> recognize_signed(
        const io::HttpRequest& request, const sqs::Or<std::optional<sqs::Signature>>& signature,
        std::string_view peer) override;
    void note_forbidden(const io::HttpRequest& request, const access::Principal& who,
                        std::string_view peer, std::string why) override;
    void end_with_token(io::HttpResponder& responder, const access::Principal& who) override;
    std::optional<Error> take_place(io::Loop& loop, io::HttpResponder& responder,
                                    const access::Principal& who) override;
    std::uint64_t pay(io::Loop& loop, const access::Principal& who, auth::Traffic sent) override;
    [[nodiscard]] std::string holder_for(const access::Principal& who) const override;
    [[nodiscard]] std::string quota_in_words(const access::Principal& who) const override;
    [[nodiscard]] bool tls() const override { return options_.tls; }

    [[nodiscard]] const AccessOptions& options() const { return options_; }
    [[nodiscard]] const registry::Directory& directory() const { return directory_; }

    // Who asks; nothing: that is answered.
    std::optional<access::Principal> recognize(const io::HttpRequest& request,
                                               io::HttpResponder& responder, std::string_view peer);

    // Effect: counts, records and answers a 401, or a 403 for a page of elsewhere.
    void turn_away(const io::HttpRequest& request, io::HttpResponder& responder,
                   std::string_view peer, int status, std::string why);

    // Who asks, without a refusal being counted or answered.
    [[nodiscard]] std::optional<access::Principal> who_is(const io::HttpRequest& request,
                                                          std::string_view peer) const;
    // Of a cookie or a ticket. Nothing: it is none, is over or signed out, or its token has ended.
    [[nodiscard]] std::optional<access::SignIn> unseal(std::string_view sealed) const;
    // That of the request's cookie, unless a token or a certificate goes before it.
    [[nodiscard]] std::optional<access::SignIn> sign_in_of(const io::HttpRequest& request) const;
    [[nodiscard]] access::SignOuts& sign_outs() { return sign_outs_; }
    // Effect: records a sign-in or sign-out. Like refusals, they cannot fill the audit log, and do
    // not wait for it: a full disk must not lock out who comes to look at it.
    void note_session(const io::HttpRequest& request, const access::Principal& who,
                      std::string_view peer, const access::SignIn& sign_in);

    [[nodiscard]] RefusedCounters refused() const;

    struct Refusal {
        int status = 0;
        std::string text;
        std::string who;
        bool foreign = false;
        bool lacks_key = false;         // see access::OidcRefusal
        bool may_read_metrics = false;  // another user of this machine, or a proxy on it
    };

private:
    void admit_as(tl::expected<access::Principal, Refusal> known, Call call, const Right& right,
                  Handler go);
    [[nodiscard]] tl::expected<access::Principal, Refusal> identify(const io::HttpRequest& request,
                                                                    std::string_view peer) const;
    [[nodiscard]] tl::expected<access::Principal, Refusal> by_certificate(
        const io::HttpRequest& request) const;
    [[nodiscard]] tl::expected<access::Principal, Refusal> by_token(std::string_view text) const;
    void refuse(const Refusal& refusal, const io::HttpRequest& request,
                io::HttpResponder& responder, std::string_view peer);
    void note(const Refusal& refusal, const io::HttpRequest& request, std::string_view peer);
    void record_sparingly(audit::Event event);  // with the lock
    void record_refusals(MonoMs now);

    io::Loop& loop_;
    AccessOptions options_;
    const registry::Directory& directory_;
    audit::Log* log_;
    CallerShares shares_;
    std::optional<scopes::Hub> hub_;  // none: callers with a scope are refused
    access::SignOuts sign_outs_;
    mutable std::mutex mutex_;  // of the next two
    RefusedCounters refused_;
    Refusals refusals_;
    io::Timer refusals_timer_;
};

}  // namespace causeway::api
