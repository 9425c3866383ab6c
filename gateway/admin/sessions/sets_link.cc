#include "gateway/admin/sessions/sets_link.h"

#include <string>

#include "gateway/admin/sessions/page.h"

namespace causeway::sessions {

struct SetsLink::Paging {
    Page page;
    Read take;
    Reading reading{};
};

void SetsLink::ask(std::function<std::optional<session_admin::Query>(GroupId)> query_for,
                   Read take) {
    using Part = std::optional<session_admin::View>;
    SetClient& sets = client_();
    const auto ask_one = [&sets, choose = std::move(query_for)](GroupId set,
                                                                SetClient::Tell<Part> tell) {
        if (const auto query = choose(set)) {
            sets.read_view<session_admin::View>(set, session_admin::record_key_of(*query),
                                                std::move(tell));
        } else {
            tell(Part());
        }
    };
    sets.ask_all<Part>(ask_one, [told = std::move(take)](Gathered<Part> all) {
        Reading reading{{}, {}, std::move(all.missing)};
        for (std::size_t i = 0; i < all.parts.size(); ++i) {
            if (all.parts[i]) {
                reading.parts.push_back(std::move(*all.parts[i]));
                reading.answered.push_back(all.answered[i]);
            }
        }
        told(reading);
    });
}

void SetsLink::read(const session_admin::Query& query, const Read& take) {
    const auto query_for = [this, query](GroupId set) {
        if (query.kind != session_admin::Query::Kind::kNamed) {
            return home(query.text) == set ? std::optional(query) : std::nullopt;
        }
        session_admin::Query part{query.kind};
        std::ranges::copy_if(query.names, std::back_inserter(part.names),
                             [&](const std::string& name) { return home(name) == set; });
        return part.names.empty() ? std::nullopt : std::optional(part);
    };
    ask(query_for, take);
}

void SetsLink::read_all(const session_admin::Query& query, const Read& take) {
    ask([query](GroupId) { return query; }, take);
}

void SetsLink::read_page(const session_admin::Query& query, const Read& take) {
    go_on(std::make_shared<Paging>(Paging{Page(query), take}));
}

void SetsLink::go_on(const std::shared_ptr<Paging>& paging) {
    Reading& reading = paging->reading;
    const auto query = paging->page.next_round(client_().all().size() - reading.missing.size());
    if (!query) {
        reading.parts.push_back(paging->page.take());
        paging->take(reading);
        return;
    }
    const auto query_for = [query, missing = reading.missing](GroupId set) {
        return std::ranges::count(missing, set) == 0 ? query : std::nullopt;
    };
    ask(query_for, [this, paging](Reading& round) {
        std::ranges::copy(round.missing, std::back_inserter(paging->reading.missing));
        paging->page.add(std::move(round.parts));
        go_on(paging);
    });
}

void SetsLink::perform(Where where, const session_admin::Command& command, Done done) {
    SetClient& sets = client_();
    if (!sets.submitter.has_room(sets.set_of(where))) {
        done({std::nullopt, std::nullopt, false});
        return;
    }
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    sets.call(where, std::move(bytes), [told = std::move(done)](const CallResult& result) {
        session_admin::Answer answer;
        const bool has_answer = result.code && decode(result.detail, answer);
        told({result.code, has_answer ? std::optional(answer) : std::nullopt, result.sent});
    });
}

}  // namespace causeway::sessions
