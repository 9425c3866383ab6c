#include "gateway/apps/apps.h"

#include <algorithm>

namespace causeway::api {

Apps::Apps(io::Loop& loop, Submitter& submitter, const AppParts& parts, Routes& routes)
    : loop_(loop),
      submitter_(submitter),
      marking_(loop, parts.recorder),
      sets_(submitter, [&loop] { return loop.now_ms(); }),
      queues_{loop, client_, submitter, parts.authorizer, parts.active_rules, marking_},
      streams_api_{streams_, parts.authorizer, parts.active_rules,
                   [this] { return fleet_.catalogue()->level; }},
      fleet_{sets_, streams_.news, parts.authorizer, parts.keys, parts.catalogue, parts.downloads},
      files_{sets_, parts.authorizer, streams_api_.level},
      messages_(
          submitter, marking_, parts.authorizer, routes,
          [this](std::string_view product) { return fleet_.catalogue()->features_of(product); }),
      timer_(loop, [this] { sets_.on_timer(); }),
      hook_(loop.at_turn_end([this] { end_turn(); })) {
    client_.calls.seal_with(parts.keys);
    client_.catalog.share(parts.changes);
    add_queue_routes(queues_, routes);
    add_topic_routes(queues_, routes);
    add_sqs_routes(queues_, routes);
    add_stream_routes(streams_api_, routes);
    add_fleet_routes(fleet_, routes);
    add_file_routes(files_, routes);
    parts.watch_queues(
        loop, client_.polls.waiters(),
        [this](const std::vector<std::string>& names) { client_.polls.wake(names); });
    parts.watch_queues(
        loop, streams_.news.waiters(),
        [this](const std::vector<std::string>& names) { streams_.news.wake(names); });
}

void Apps::end_polls() {
    client_.polls.cancel_all();
    streams_api_.end_polls();
    fleet_.stopping = true;
    streams_.news.wake({});
}

void Apps::end_turn() {
    submitter_.flush();
    const MonoMs at = sets_.deadline();
    if (at != 0 && (!timer_.active() || at < timer_at_)) {
        timer_at_ = at;
        timer_.start(at - std::min(at, loop_.now_ms()));
    }
}

void Apps::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    if (tag.slot == SetClient::kSlot) {
        sets_.on_result(tag, code, detail);
    } else {
        messages_.on_result(tag, code, detail);
    }
}

void Apps::on_result_lost(const CommandTag& tag, bool sent) {
    if (tag.slot == SetClient::kSlot) {
        sets_.on_result_lost(tag, sent);
    } else {
        messages_.on_result_lost(tag, sent);
    }
}

void Apps::on_room() {
    messages_.on_room();
    sets_.on_room();
}

}  // namespace causeway::api
