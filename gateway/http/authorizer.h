// The interface by which routes authenticate and authorize callers, and by which changes get into
// the audit log. gateway/admin/api implements it. Any loop may call it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/access/auth/rate_book.h"
#include "gateway/http/aws/signature.h"
#include "gateway/http/error.h"
#include "gateway/http/routes.h"

namespace causeway::api {

class Authorizer {
public:
    virtual ~Authorizer() = default;

    // Effect: calls `go` if the caller has the right, at once or as change() does; else refuses.
    virtual void admit(Call call, const Right& right, Handler go) = 0;
    // Effect: calls `go` on the call's loop when the audit log has the change that `call.who` may
    // make. Its answer is recorded before it is sent. 503 if the log cannot be written.
    virtual void change(Call call, Handler go) = 0;
    // Authenticates a request in SQS's protocol, where a signature counts too. A refusal is counted
    // and recorded, and the caller of this function answers it.
    virtual sqs::Or<access::Principal> recognize_signed(
        const io::HttpRequest& request, const sqs::Or<std::optional<sqs::Signature>>& signature,
        std::string_view peer) = 0;
    // Effect: counts and records that a handler answers 403.
    virtual void note_forbidden(const io::HttpRequest& request, const access::Principal& who,
                                std::string_view peer, std::string why) = 0;
    // For a long poll. Effect: it is answered with 401 if the caller's token ends meanwhile.
    virtual void end_with_token(io::HttpResponder& responder, const access::Principal& who) = 0;
    // Effect: the request and its connection count for the caller. admit() does this itself. An
    // error says that the caller has too many, and the answer should close the connection.
    virtual std::optional<Error> take_place(io::Loop& loop, io::HttpResponder& responder,
                                            const access::Principal& who) = 0;
    // Effect: charges what the caller publishes, sends or appends against the rates of its quota.
    // Returns 0, or the seconds that it must wait. Then nothing is charged, and nothing may be
    // done.
    virtual std::uint64_t pay(io::Loop& loop, const access::Principal& who, auth::Traffic sent) = 0;
    // The owner of what the caller makes.
    [[nodiscard]] virtual std::string holder_for(const access::Principal& who) const = 0;
    // A clause for an error, such as "token:ID has a quota of streams 20".
    [[nodiscard]] virtual std::string quota_in_words(const access::Principal& who) const = 0;
    [[nodiscard]] virtual bool tls() const = 0;
};

}  // namespace causeway::api
