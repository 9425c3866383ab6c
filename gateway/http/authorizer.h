// The interface by which routes authenticate and authorize callers, and by which changes get into
// the audit log. gateway/admin/api implements it. Any loop may call it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/http/aws/signature.h"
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
    [[nodiscard]] virtual bool tls() const = 0;
};

}  // namespace causeway::api
