#include "gateway/devices/server/retained_reads.h"

#include <utility>

#include "core/base/concat.h"
#include "core/message/body.h"
#include "core/message/retained_query.h"
#include "core/message/topic.h"
#include "core/queue/name.h"
#include "gateway/devices/mqtt/encode.h"
#include "gateway/devices/server/shard.h"

namespace causeway::net {
namespace {

bool may_read_retained(const auth::Access* access, std::string_view topic) {
    const auto allows = [&](std::uint8_t qos) {
        return access->may_subscribe(topic, qos) && access->may_receive(topic, qos);
    };
    return access == nullptr || allows(0) || allows(1);
}

shadow::Answer retained_answer(std::string_view topic, const RecordsFound* found) {
    if (found == nullptr || found->records.empty()) {
        return {503, "the topic's set does not answer now: try again"};
    }
    const BodyView body = parse_body(found->records.front().value);
    const mqtt::PublishHead head{.topic = topic,
                                 .body_properties_bytes = body.properties.size(),
                                 .payload_bytes = body.payload.size()};
    shadow::Answer answer;
    if (body.payload.empty() || !mqtt::encode_publish_head(head, mqtt::Version::k5, answer.json)) {
        return {404, "no message is retained under this topic"};
    }
    answer.json += body.both;
    return answer;
}

}  // namespace

RetainedReads::RetainedReads(Shard& shard) : shard_(shard) {
    shard.connections().responders().add(*this);
}

bool RetainedReads::serves(Connection& connection, std::string_view topic) const {
    return topic == kRetainedRequestTopic &&
           connection.channel().listener().options.translated == "coap";
}

void RetainedReads::on_request(Connection& connection, Request request) {
    const std::string& topic = request.payload;
    const auto answer = [this, nonce = request.nonce,
                         token = request.token](const shadow::Answer& with) {
        std::string detail;
        encode(with, detail);
        shard_.connections().on_result(
            {transport::slot_of(nonce), transport::generation_of(nonce), token}, ResultCode::kOk,
            detail);
    };
    if (!valid_topic_name(topic) || !translation::is_text(topic) || is_shared_filter(topic) ||
        is_queue_filter(topic)) {
        answer({400, "the path must be one topic, without + and #, and neither $share nor $queue"});
    } else if (!may_read_retained(connection.session().permissions(), topic)) {
        shard_.connections().step(
            connection, [&](session::Session& session, session::Effects& out) {
                session::Denied& denied = out.report.denials.emplace_back();
                denied.cause = history::Cause::kSubscribeDenied;
                denied.objection =
                    session.permissions()->objection_to_subscribe(topic, 0, denied.matched);
                denied.topic = topic.substr(0, history::kIdBytesMax + 1);
            });
        answer({403, "no permission allows a subscription to this topic"});
    } else {
        Submitter& core = *shard_.guest().submitter;
        core.records()->read_for(
            core.home(topic), slot_of(topic), {concat(kRetainedQuery, topic), false, {}, 1},
            [answer, topic](const RecordsFound* found) { answer(retained_answer(topic, found)); });
    }
}

}  // namespace causeway::net
