// Work on what a queue holds in all sets: browse, purge, and jobs that rewind, redrive and drop.
#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "core/base/hash.h"
#include "core/crypto/crypto.h"
#include "core/io/clock.h"
#include "core/queue/name.h"
#include "gateway/http/json_body.h"
#include "gateway/queues/api/queue_json.h"
#include "gateway/queues/api/queue_request.h"

namespace causeway::api::queue_operations {
namespace {

constexpr std::size_t kBrowsedBytes = 1U << 20;  // a page ends behind them
constexpr std::uint32_t kJobRateMax = 1'000'000;

// Time, rank and number: the order of browsing, and its cursor. The rank of a part is its set,
// until a split moves it.
using BrowsePlace = std::array<std::uint64_t, 3>;

// For what needs every set. The queue is there if any has a part.
mq::Fault fault_of_all(const std::vector<mq::View>& views) {
    mq::Fault fault = mq::Fault::kNotFound;
    for (const mq::View& view : views) {
        if (view.fault != mq::Fault::kNone && view.fault != mq::Fault::kNotFound) {
            return view.fault;
        }
        fault = std::min(fault, view.fault);
    }
    return fault;
}

GroupId rank_of(const mq::View& view) { return view.rank ? view.rank : view.set; }

mq::Cursor cursor_in(GroupId rank, const BrowsePlace& after) {
    if (rank.value() == after[1]) {
        return {after[0], after[2]};
    }
    return {after[0] + (rank.value() < after[1] ? 1 : 0), 0};
}

// A page goes only as far as every set has looked.
std::string page_json(const std::vector<mq::View>& views, std::size_t max) {
    std::map<BrowsePlace, std::pair<GroupId, mq::Held>> merged;
    std::optional<BrowsePlace> next;
    for (const mq::View& view : views) {
        auto time = view.set_times.begin();
        for (const mq::Held& held : mq::messages_of(view.messages)) {
            const SetMs at = time == view.set_times.end() ? held.sent_at : *time++;
            merged[{at, rank_of(view).value(), held.n}] = {view.set, held};
        }
        const BrowsePlace end{view.cursor.at, rank_of(view).value(), view.cursor.n};
        if (view.more && (!next || end < *next)) {
            next = end;
        }
    }
    std::string out = R"({"messages":[)";
    for (auto at = merged.begin(); at != merged.end() && (!next || at->first <= *next); ++at) {
        put_comma(out);
        put_message(at->second.first, at->second.second, out);
        if ((--max == 0 || out.size() >= kBrowsedBytes) && std::next(at) != merged.end()) {
            next = at->first;
        }
    }
    out.push_back(']');
    if (next) {
        put_number(R"(,"next":")", (*next)[0], out);
        put_number(".", (*next)[1], out);
        put_number(".", (*next)[2], out);
        out.push_back('"');
    }
    out.push_back('}');
    return out;
}

struct Browsing {
    QueueRequestPtr request;
    mq::Query query;
    BrowsePlace after{};
    std::size_t sets = 1;  // that are asked
    std::vector<mq::View> views{};
};
using BrowsingPtr = std::shared_ptr<Browsing>;

void browse_all(const BrowsingPtr& page);

// `rank` is a guess. If it was wrong and that matters, the set is asked again.
void browse_in(const BrowsingPtr& page, GroupId set, GroupId rank) {
    const mq::Cursor asked = page->query.cursor = cursor_in(rank, page->after);
    page->request->client.calls.read(set, page->query, [page, asked](mq::View view) {
        QueueRequest& request = *page->request;
        if (const mq::Cursor right = cursor_in(rank_of(view), page->after);
            view.fault == mq::Fault::kNone && (right.at != asked.at || right.n != asked.n)) {
            browse_in(page, view.set, rank_of(view));
            return;
        }
        page->views.push_back(std::move(view));
        if (page->views.size() != page->sets) {
            return;
        }
        if (page->query.filter.n == 0 && page->sets != request.client.sets.all().size()) {
            browse_all(page);
        } else if (!request.refuse_fault(fault_of_all(page->views))) {
            request.answer(page_json(page->views, page->query.max));
        }
    });
}

void browse_all(const BrowsingPtr& page) {
    const std::vector<GroupId>& sets = page->request->client.sets.all();
    page->views.clear();
    page->sets = sets.size();
    for (const GroupId set : sets) {
        browse_in(page, set, set);
    }
}

Json job_json(const mq::Job& job) {
    constexpr std::array kKinds = {"redrive", "drop", "rewind"};
    constexpr std::array kStates = {"running", "target_full", "done", "cancelled"};
    const mq::JobOrder& order = job.order;
    Json json{{"id", std::to_string(order.id)},
              {"kind", kKinds.at(static_cast<std::size_t>(order.kind))},
              {"state", kStates.at(static_cast<std::size_t>(job.state))},
              {"started_at_ms", job.started_at},
              {"ended_at_ms", job.ended_at},
              {"total", job.total},
              {"seen", job.seen},
              {"done", job.done},
              {"skipped", job.skipped}};
    if (job.reruns.any()) {
        json["delivered"] = job.reruns.delivered;
        json["filtered"] = job.reruns.filtered;
        json["parked_again"] = job.reruns.parked_again;
    }
    if (order.discards_filtered) {
        json["discard_filtered"] = true;
    }
    if (!order.target.empty()) {
        json["to"] = order.target;
    }
    if (!order.consumer.empty()) {
        json["consumer"] = order.consumer;
    }
    if (order.since != 0) {
        json["since_ms"] = order.since;
    }
    return json;
}

// Without one of its sets, a job could look done and a count too small.
mq::Fault fault_of_whole(const queues::Description& found) {
    return found.missing.empty() ? found.fault : mq::Fault::kUnavailable;
}

// It has begun, even if its progress cannot be read now.
void answer_started(const QueueRequestPtr& request, const mq::JobOrder& order) {
    request->client.catalog.describe(request->queue, [request, order](const auto& found) {
        mq::Job started{order};
        for (const mq::Job& job : found.jobs) {
            if (job.order.id == order.id && found.missing.empty()) {
                started = job;
            }
        }
        if (order.filter.n != 0 && !started.active() && started.seen == 0) {
            request->refuse(
                {404, "not_found",
                 request->queue + " has no message with this id: browse it for those it has"});
            return;
        }
        const Json json = job_json(started);
        io::HttpResponse response = ok(json, 202);
        response.notes = {{"job", std::to_string(order.id)}};
        for (const char* key : {"to", "consumer", "since_ms", "discard_filtered", "total"}) {
            if (const auto value = json.find(key); value != json.end()) {
                response.notes.emplace_back(
                    key, value->is_string() ? value->get<std::string>() : value->dump());
            }
        }
        request->responder.respond(std::move(response));
    });
}

// All sets are looked at first, so that a job does not begin in some while others refuse it.
// `only` is the set of the filter's message, if it names one.
void start_job(const QueueRequestPtr& request, mq::JobOrder order, GroupId only) {
    auto start = [request, order = std::move(order),
                  only](const std::vector<mq::View>& views) mutable {
        if (request->refuse_fault(plan_job(views, order))) {
            return;
        }
        const auto done = [request, order](const mq::Answer& answer) {
            if (!request->refuse_fault(answer.fault)) {
                answer_started(request, order);
            }
        };
        if (order.filter.n != 0) {
            request->client.calls.call(only, {request->queue, mq::StartJob{order}}, done);
        } else {
            request->client.calls.call_all({request->queue, mq::StartJob{order}}, done);
        }
    };
    request->client.calls.read_all(request->query_of(mq::Query::Kind::kQueue), std::move(start));
}

void purge_now(const QueueRequestPtr& request) {
    request->client.calls.call_all({request->queue, mq::Purge{}}, [request](const auto& answer) {
        if (!request->refuse_fault(answer.fault)) {
            io::HttpResponse response = ok(Json{{"purged", true}, {"messages", answer.number}});
            response.notes = {{"purged", std::to_string(answer.number)}};
            request->responder.respond(std::move(response));
        }
    });
}

}  // namespace

mq::Fault plan_job(const std::vector<mq::View>& views, mq::JobOrder& order) {
    mq::Fault fault = fault_of_all(views);
    std::uint32_t sharing = 0;
    const bool rewinds = order.kind == mq::JobOrder::Kind::kRewind;
    for (const mq::View& view : views) {
        for (const mq::QueueView& part : view.queues) {
            sharing += static_cast<std::uint32_t>(
                (rewinds ? part.counts.kept : part.counts.messages) != 0);
            fault = !part.jobs.empty() && part.jobs.back().active() ? mq::Fault::kBusy : fault;
        }
    }
    if (order.rate_per_s != 0 && sharing != 0) {
        order.rate_per_s = std::max(order.rate_per_s / sharing, 1U);
    }
    order.id = 1 + (hash64(crypto::random_bytes(8), 0) >> 16);
    return fault;
}

void browse(const QueueRequestPtr& request) {
    JsonFields fields = request->query();
    mq::Query query = request->query_of(fields.switched_on("kept") ? mq::Query::Kind::kKeptMessages
                                                                   : mq::Query::Kind::kMessages);
    query.max = fields.number("max", 1, mq::kReceiveMax).value_or(10);
    query.filter = read_filter(fields, io::SystemClock().wall_ms());
    const GroupId only = read_message_id(fields, request->client.sets.all(), query.filter);
    BrowsePlace after{};
    if (const auto numbers = dotted_numbers(fields.text("after"), after.size()); !numbers.empty()) {
        after = {numbers[0], numbers[1], numbers[2]};
    } else if (!fields.text("after").empty()) {
        fields.refuse("after", "must be the next of an earlier page");
    }
    if (request->refuse_problem()) {
        return;
    }
    const auto page = std::make_shared<Browsing>(Browsing{request, std::move(query), after});
    if (only) {
        browse_in(page, only, only);
    } else {
        browse_all(page);
    }
}

void purge(const QueueRequestPtr& request) {
    request->query();  // a filter there must not be passed over
    const bool confirmed = request->body().flag("confirm");
    if (request->refuse_problem()) {
        return;
    }
    request->client.catalog.describe(request->queue, [request, confirmed](const auto& found) {
        if (request->refuse_fault(fault_of_whole(found))) {
            return;
        }
        if (confirmed) {
            purge_now(request);
            return;
        }
        io::HttpResponse response = ok(Json{
            {"purged", false}, {"messages", found.counts.messages}, {"kept", found.counts.kept}});
        response.notes = {{"purged", "nothing: only counted"}};
        request->responder.respond(std::move(response));
    });
}

void drop(const QueueRequestPtr& request) {
    JsonFields query = request->query();
    query.require("id");
    mq::JobOrder order;
    order.kind = mq::JobOrder::Kind::kDrop;
    const GroupId only = read_message_id(query, request->client.sets.all(), order.filter);
    if (!request->refuse_problem()) {
        start_job(request, order, only);
    }
}

void rewind(const QueueRequestPtr& request) {
    constexpr std::uint64_t kClocksApartMs = 10'000;
    request->query();
    JsonFields body = request->body();
    body.require("to");
    const std::uint64_t now_ms = io::SystemClock().wall_ms();
    const PastTime to = body.time("to", now_ms);
    if (to.at_ms > now_ms + kClocksApartMs) {
        body.refuse("to", "lies in the future by the hub's clock: say how long ago, such as 10m");
    }
    mq::JobOrder order;
    order.kind = mq::JobOrder::Kind::kRewind;
    order.since = to.at_ms;
    order.ago_ms = to.ago_ms;
    order.consumer = body.text("consumer", mq::kConsumerBytesMax);
    order.rate_per_s = body.number("rate_per_s", 0, kJobRateMax).value_or(0);
    if (!request->refuse_problem()) {
        start_job(request, order, {});
    }
}

void redrive(const QueueRequestPtr& request) {
    request->query();
    JsonFields body = request->body();
    JsonFields filter = body.inner("filter");
    filter.only({"from", "before", "key", "tag", "reason", "source"});
    mq::JobOrder order;
    order.kind = mq::JobOrder::Kind::kRedrive;
    order.filter = read_filter(filter, io::SystemClock().wall_ms());
    const GroupId only = read_message_id(body, request->client.sets.all(), order.filter);
    order.rate_per_s = body.number("rate_per_s", 0, kJobRateMax).value_or(0);
    order.target = body.queue_name("to");
    order.discards_filtered = body.flag("discard_filtered");
    if (order.target == request->queue) {
        body.refuse("to", "must be another queue than this one");
    }
    if (request->refuse_problem()) {
        return;
    }
    const std::string& target = order.target.empty() ? order.filter.source : order.target;
    const bool by_app = request->who.role == access::Role::kApp;
    if (by_app && !is_queue_name(target)) {
        request->refuse(
            request->forbidden("dead letters may be of queues and sinks of others: an app must "
                               "name a queue as to or as filter.source"));
    } else if (!by_app || request->knows({target}, redrive)) {
        if (request->may(target, queues::kMaySend)) {
            start_job(request, order, only);
        } else {
            request->refuse(request->lacks(target, queues::kMaySend));
        }
    }
}

void show_jobs(const QueueRequestPtr& request) {
    request->client.catalog.describe(request->queue, [request](const auto& found) {
        if (request->refuse_fault(fault_of_whole(found))) {
            return;
        }
        Json jobs = Json::array();
        for (const mq::Job& job : found.jobs) {
            if (request->id.empty() || request->id == std::to_string(job.order.id)) {
                jobs.push_back(job_json(job));
            }
        }
        if (request->id.empty()) {
            request->responder.respond(ok(Json{{"jobs", jobs}}));
        } else if (jobs.empty()) {
            request->refuse_fault(mq::Fault::kNoJob);
        } else {
            request->responder.respond(ok(jobs.front()));
        }
    });
}

// One that has ended is shown as it is, so that this can be repeated.
void cancel_job(const QueueRequestPtr& request) {
    const auto id = dotted_numbers(request->id, 1);
    if (id.empty() || id[0] == 0) {
        request->refuse_fault(mq::Fault::kNoJob);
        return;
    }
    request->client.calls.call_all(
        {request->queue, mq::CancelJob{id[0]}}, [request](const mq::Answer& answer) {
            if (answer.fault == mq::Fault::kNoJob || !request->refuse_fault(answer.fault)) {
                show_jobs(request);
            }
        });
}

}  // namespace causeway::api::queue_operations
