// Takes the queries and commands of core/message/session_admin.h to the sets. Admin loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "core/message/session_admin.h"
#include "gateway/calls/set_client.h"

namespace causeway::sessions {

// The answers of the sets. After read_page(), `parts` holds only the merged page.
using Reading = Gathered<session_admin::View>;

struct Steered {
    std::optional<ResultCode> code;  // nothing: the set's leader was lost
    std::optional<session_admin::Answer>
        answer;        // may be lost with a leader, though the code is not
    bool sent = true;  // false: nothing was done
};

class SetsLink {
public:
    // A Read or Done callback is called once, now or later.
    using Read = std::function<void(Reading&)>;
    using Done = std::function<void(const Steered&)>;

    explicit SetsLink(std::function<SetClient&()> client) : client_(std::move(client)) {}

    [[nodiscard]] GroupId home(std::string_view key) { return client_().home(key); }

    // Asks the home of the query's text, or with kNamed the homes of its names.
    void read(const session_admin::Query& query, const Read& take);
    void read_all(const session_admin::Query& query, const Read& take);
    void read_page(const session_admin::Query& query, const Read& take);
    void perform(Where where, const session_admin::Command& command, Done done);

private:
    struct Paging;
    // `query_for` says what to ask a set, if anything.
    void ask(std::function<std::optional<session_admin::Query>(GroupId)> query_for, Read take);
    void go_on(const std::shared_ptr<Paging>& paging);

    std::function<SetClient&()> client_;
};

}  // namespace causeway::sessions
