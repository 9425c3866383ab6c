// The views of core/message/session_admin.h as the API shows them (docs/operate/clients.md). Pure.
#pragma once

#include <string>
#include <string_view>

#include "core/message/session_admin.h"
#include "gateway/admin/sessions/handles.h"
#include "gateway/http/json_body.h"

namespace causeway::sessions {

struct ViewJson {
    Handles& handles;
    bool payloads = false;  // whoever asks may see them

    // An object with the text under `key`, cut if it is long, and with its handle.
    [[nodiscard]] api::Json named(const std::string& key, std::string_view text) const;
    [[nodiscard]] api::Json row(const session_admin::SessionView& session) const;
    [[nodiscard]] api::Json whole(const session_admin::SessionView& session) const;
    [[nodiscard]] api::Json subscribers(const session_admin::View& view) const;
    [[nodiscard]] api::Json message(const session_admin::MessageView& view) const;
};

}  // namespace causeway::sessions
