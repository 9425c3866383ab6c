// Lists and clears the losses that the sets have recorded (docs/reference/alarms.md).
#include <algorithm>
#include <utility>

#include "core/base/gather.h"
#include "gateway/admin/sessions/request.h"

namespace causeway::sessions {
namespace {

// Effect: the answer lists these losses too. The latest come first.
void show_losses(api::Json& body, GroupId set, const Losses& losses) {
    api::Json& rows = body["losses"];
    for (const LossRow& row : losses.rows) {
        const auto place = std::partition_point(
            rows.begin(), rows.end(),
            [&](const api::Json& one) { return one.at("last_ms") >= row.last_at; });
        rows.insert(place, api::Json{{"set", set.value()},
                                     {"cause", loss_name(row.cause)},
                                     {"whose", row.whose},
                                     {"count", row.count},
                                     {"first_ms", row.first_at},
                                     {"last_ms", row.last_at},
                                     {"text", loss_sentence(row)},
                                     {"remedy", loss_remedy(row.cause)}});
    }
}

std::uint64_t count_losses(const Reading& reading) {
    std::uint64_t count = 0;
    for (const session_admin::View& view : reading.parts) {
        count += view.losses.count();
    }
    return count;
}

void tell_cleared(Request& request, std::uint64_t found, const Losses& cleared) {
    request.body["count"] = cleared.count();
    request.body["left"] = found - cleared.count();
    io::HttpResponse response = api::ok(request.body);
    response.notes.emplace_back("cleared", cleared.empty() ? "nothing" : cleared.summary());
    request.responder.respond(std::move(response));
}

// A set clears its losses only if they still are what was read, so none goes unseen.
void clear_what_was_read(const SharedRequest& request, const Reading& reading) {
    const auto all =
        gather<Losses>(1, [request, found = count_losses(reading)](const Losses& cleared) {
            tell_cleared(*request, found, cleared);
        });
    for (std::size_t i = 0; i < reading.parts.size(); ++i) {
        const Losses& losses = reading.parts[i].losses;
        if (losses.empty()) {
            continue;
        }
        const GroupId set = reading.answered[i];
        const auto done = [request, all, set, losses](const Steered& steered) {
            if (steered.code == ResultCode::kOk) {
                all->whole.add(losses);
                show_losses(request->body, set, losses);
            }
            if (steered.code == ResultCode::kStale || request->take(steered)) {
                all->arrive();
            }
        };
        all->expect_another();
        request->context.sets.perform(
            set, {.action = session_admin::Command::Action::kClearLosses, .upto = losses.count()},
            done);
    }
    all->arrive();
}

void read_all_losses(const SharedRequest& request, const SetsLink::Read& take) {
    request->body["losses"] = api::Json::array();
    request->context.sets.read_all({.kind = session_admin::Query::Kind::kLosses}, take);
}

}  // namespace

void list_losses(const SharedRequest& request) {
    read_all_losses(request, [request](const Reading& reading) {
        request->note_missing(reading);
        for (std::size_t i = 0; i < reading.parts.size(); ++i) {
            show_losses(request->body, reading.answered[i], reading.parts[i].losses);
        }
        request->body["count"] = count_losses(reading);
        request->answer();
    });
}

void clear_losses(const SharedRequest& request) {
    read_all_losses(request, [request](const Reading& reading) {
        if (!request->take_all(reading)) {
            return;
        }
        const std::uint64_t count = count_losses(reading);
        const auto seen = api::number_of(request->http, "count", count);
        if (!seen) {
            request->refuse(400, "count: must be the number that GET /v1/losses has answered");
        } else if (*seen != count) {
            request->refuse(409, "nothing was cleared, because the count of losses is now " +
                                     std::to_string(count) + ": look at them again");
        } else {
            clear_what_was_read(request, reading);
        }
    });
}

}  // namespace causeway::sessions
