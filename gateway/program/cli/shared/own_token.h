// Reads DATA/api-token for a command that was given no credentials. The server names the folder,
// and is not believed: the token is used only for the very socket on which its hub listens.
// docs/decisions/0077-local-admins.md has the reasons.
#pragma once

#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/io/local_socket.h"

namespace causeway::root {

class OwnToken {
public:
    // Whether `url` leads to this machine by loopback, where alone such a token is used.
    [[nodiscard]] static bool may_apply_to(const std::string& url);

    // Returns the token in `data_dir`. Errors, one line: this user may not read it, or its hub is
    // not what listens at `url`.
    [[nodiscard]] static Result<OwnToken> read(const std::string& data_dir, const std::string& url);

    // Returns the URL to call with the token: without TLS, `localhost` is replaced by the address
    // that was checked. Nullopt: the token's hub does not listen at `url`, or not any more.
    [[nodiscard]] std::optional<std::string> checked_url(const std::string& url) const;

    [[nodiscard]] const std::string& text() const { return text_; }

private:
    std::string text_;
    io::LocalSocket listener_;
};

}  // namespace causeway::root
