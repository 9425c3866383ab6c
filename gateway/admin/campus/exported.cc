#include "gateway/admin/campus/exported.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include "cluster/campus/tail.h"
#include "core/base/digits.h"
#include "core/message/body.h"
#include "core/message/device_facts.h"
#include "core/message/side_records.h"
#include "core/message/topic.h"
#include "core/queue/attributes.h"
#include "core/queue/sends.h"
#include "core/shadow/model.h"
#include "core/shadow/topics.h"
#include "core/shadow/tree.h"
#include "core/streaming/batch.h"
#include "core/streaming/command.h"
#include "core/streaming/file_stream.h"
#include "gateway/devices/mqtt/property.h"
#include "gateway/http/time_text.h"

namespace causeway::campus {
namespace {

using api::Json;

std::string in_path(std::string_view name) {
    std::string escaped;
    for (const char c : name) {
        const auto byte = static_cast<unsigned char>(c);
        if (absl::ascii_isalnum(byte) || c == '-' || c == '_' || c == '.') {
            escaped += c;
        } else {
            absl::StrAppend(&escaped, "%", absl::Hex(byte, absl::kZeroPad2));
        }
    }
    return escaped;
}

Json with_payload(std::string_view body) {
    const std::string_view payload = parse_body(body).payload;
    return valid_utf8(payload) ? Json{{"payload", payload}}
                               : Json{{"payload", to_base64(payload)}, {"encoding", "base64"}};
}

Json publish_json(const Publish& publish) {
    Json json = with_payload(publish.body);
    json["topic"] = publish.topic;
    json["qos"] = publish.qos;
    json["retain"] = publish.retain;
    if (publish.expiry_s != 0) {
        json["expiry_s"] = publish.expiry_s;
    }
    mqtt::ForwardProperties properties;
    if (!mqtt::parse_forward_properties(parse_body(publish.body).properties, properties)) {
        return json;
    }
    if (properties.payload_is_utf8) {
        json["payload_is_utf8"] = *properties.payload_is_utf8;
    }
    if (properties.content_type) {
        json["content_type"] = *properties.content_type;
    }
    if (properties.response_topic) {
        json["response_topic"] = *properties.response_topic;
    }
    if (properties.correlation_data) {
        json["correlation_data"] = to_base64(*properties.correlation_data);
    }
    for (const auto& [name, value] : properties.user_properties) {
        json["user_properties"].push_back(Json::array({name, value}));
    }
    return json;
}

Json sender_json(const Publish& publish) {
    Json json{{"username", publish.username}, {"peer_host", publish.peer_host}};
    if (const DeviceFacts device = decode_device_facts(publish.device); !device.name.empty()) {
        json["product"] = device.product;
        json["device"] = device.name;
        std::string_view tags = device.tags;
        if (const std::string_view gateway = take_gateway(tags); !gateway.empty()) {
            json["gateway"] = gateway;
        }
        for (ByteReader in(tags); !in.at_end() && !in.failed();) {
            const std::string name(in.string());
            json["tags"][name] = in.string();
        }
    }
    return json;
}

Json sent_json(const mq::Message& message, bool fans_out) {
    Json json = with_payload(message.body);
    for (const auto& [name, text] :
         {std::pair("key", message.key), std::pair("deduplication_id", message.deduplication_id),
          std::pair("routing_key", fans_out ? message.topic : std::string_view())}) {
        if (!text.empty()) {
            json[name] = text;
        }
    }
    if (message.delay_s) {
        json["delay_s"] = *message.delay_s;
    }
    for (ByteReader in(message.tags); !in.at_end() && !in.failed();) {
        json["tags"].push_back(in.string());
    }
    mq::Attribute one;
    for (ByteReader in(message.attributes); !in.at_end() && mq::next_attribute(in, one);) {
        if (!one.name.starts_with("AWS.")) {
            const bool binary = one.type.starts_with("Binary");
            json["attributes"][std::string(one.name)] = {
                {"type", one.type},
                {"value", binary ? to_base64(one.value) : std::string(one.value)}};
        }
    }
    return json;
}

void put_bytes(const std::string& name, std::optional<std::string_view> bytes, Json& json) {
    if (!bytes) {
        json[name] = nullptr;
    } else if (valid_utf8(*bytes)) {
        json[name] = *bytes;
    } else {
        json[name + "_base64"] = to_base64(*bytes);
    }
}

Json record_json(std::uint32_t partition, const streaming::BatchRecord& record) {
    Json json{{"partition", partition}, {"timestamp_ms", record.timestamp}};
    put_bytes("key", record.key, json);
    put_bytes("value", record.value, json);
    for (const streaming::Header& header : record.headers) {
        Json one;
        put_bytes("name", header.name, one);
        put_bytes("value", header.value, one);
        json["headers"].push_back(std::move(one));
    }
    return json;
}

class ExportedLines {
public:
    explicit ExportedLines(const TailPage& page) : page_(page) {
        for_each_applied_command(page, [this](const AppliedTailCommand& command) { add(command); });
    }
    [[nodiscard]] Json take() { return std::move(lines_); }

private:
    void add(const AppliedTailCommand& command) {
        at_ = command.applied_at_ms;
        ByteReader in(command.bytes_after_header);
        if (const auto address = shadow::address_of(command.publish.topic);
            command.kind == CommandKind::kPublish && address && !command.publish.outputs.empty()) {
            note("a device sent a request to ", command.publish.topic, "");
            lines_.back().update(with_payload(command.publish.body));
        } else if (shadow::Request asked;
                   command.kind == CommandKind::kShadow && decode(in, asked)) {
            add_of_fleet(asked);
        } else if (command.kind == CommandKind::kPublish && !command.publish.outputs_only) {
            request("POST", "/v1/publish", publish_json(command.publish));
            lines_.back()["client_id"] = command.publish.client_id;
            lines_.back()["sender"] = sender_json(command.publish);
        } else if (mq::Command queue; command.kind == CommandKind::kQueue && decode(in, queue)) {
            add_of_queue(queue, command.failed_outcome_indexes);
        } else if (streaming::Command stream;
                   command.kind == CommandKind::kStreaming && decode(in, stream)) {
            add_of_stream(stream);
        } else if (command.kind == CommandKind::kRecordPut ||
                   command.kind == CommandKind::kRecordDelete) {
            if (const std::string_view key = in.string(); !key.starts_with(kClientIdRecordPrefix)) {
                note(is_side_record(key) ? "the record " : "the device ", key,
                     command.kind == CommandKind::kRecordPut ? " was added or changed"
                                                             : " was deleted");
            }
        }
    }

    // Only notes: nobody wants an old command, or an old state, to be sent without a thought.
    void add_of_fleet(const shadow::Request& asked) {
        if (const auto* update = std::get_if<shadow::UpdateShadow>(&asked.action)) {
            std::string state;
            shadow::append_values(update->change, state);
            note("an app asked to update a shadow of ", asked.subject, "");
            lines_.back().update({{"shadow", asked.name}, {"state", api::parse_json(state)}});
        } else if (const auto* call = std::get_if<shadow::DeviceCommand>(&asked.action)) {
            note("an app called ", asked.subject, "");
            lines_.back().update({{"id", asked.name}, {"name", call->order.name}});
        } else if (std::holds_alternative<shadow::DeleteShadow>(asked.action)) {
            note("an app asked to delete a shadow of ", asked.subject, "");
        } else if (std::holds_alternative<shadow::DefineJob>(asked.action) ||
                   std::holds_alternative<shadow::SteerJob>(asked.action)) {
            note("the job ", asked.subject.substr(0, asked.subject.size() - 1), " was changed");
        }
    }

    void add_of_queue(const mq::Command& command, std::span<const std::uint64_t> failed) {
        const bool fans_out = std::holds_alternative<mq::FanOut>(command.action);
        const auto path_of = [fans_out](std::string_view name) {
            return (fans_out ? "/v1/topics/" : "/v1/queues/") + in_path(name);
        };
        const auto* prepare = std::get_if<mq::Prepare>(&command.action);
        Json prepared = Json::array();
        mq::for_each_sent(
            command, [&](std::string_view to, const mq::Message& one, std::size_t at) {
                if (prepare != nullptr) {
                    prepared.push_back(sent_json(one, false));
                } else if (std::ranges::count(failed, at) == 0) {
                    request("POST", path_of(to) + "/messages", sent_json(one, fans_out));
                }
            });
        const std::string transactions = path_of(command.name) + "/transactions/";
        if (prepare != nullptr) {
            request("PUT", transactions + in_path(prepare->transaction), {{"messages", prepared}});
        } else if (const auto* decide = std::get_if<mq::Decide>(&command.action)) {
            request("POST",
                    transactions + in_path(decide->transaction) +
                        (decide->commit ? "/commit" : "/rollback"),
                    Json::object());
        } else if (std::holds_alternative<mq::Define>(command.action) ||
                   std::holds_alternative<mq::DefineTopic>(command.action)) {
            note("the queue or topic ", command.name, " was defined");
        } else if (std::holds_alternative<mq::Delete>(command.action) ||
                   std::holds_alternative<mq::DeleteTopic>(command.action) ||
                   std::holds_alternative<mq::Purge>(command.action)) {
            note("the queue or topic ", command.name, " was deleted or purged");
        }
    }

    void add_of_stream(const streaming::Command& command) {
        const auto* define = std::get_if<streaming::Define>(&command);
        if (define != nullptr && streaming::is_file_stream(define->name)) {
            note("the file ", define->name.substr(streaming::kFileStreamPrefix.size()),
                 " was uploaded, used or deleted");
        } else if (define != nullptr) {
            note("the stream ", define->name, " was defined");
        } else if (const auto* erased = std::get_if<streaming::Delete>(&command)) {
            note("the stream ", erased->name, " was deleted");
        }
        const auto* append = std::get_if<streaming::Append>(&command);
        if (append == nullptr) {
            return;
        }
        const auto stream = std::ranges::find(page_.appended_streams, append->partition.stream,
                                              &TailPage::AppendedStream::id);
        if (stream == page_.appended_streams.end() || stream->name.empty()) {
            return;  // It was deleted since, and its records with it.
        }
        if (streaming::is_file_stream(stream->name)) {
            return;  // The note names the file, which has to be uploaded again.
        }
        // It has passed check_batch() before it was logged.
        (void)streaming::read_records(append->batch, [&](const streaming::BatchRecord& record) {
            request("POST", "/v1/streams/" + in_path(stream->name) + "/records",
                    {{"records", Json::array({record_json(append->partition.index, record)})}});
            return true;
        });
    }

    void request(const char* method, const std::string& path, const Json& body) {
        lines_.push_back(
            {{"at", api::time_text(at_)}, {"method", method}, {"path", path}, {"body", body}});
    }
    void note(const char* before, std::string_view name, const char* after) {
        lines_.push_back(
            {{"at", api::time_text(at_)}, {"note", before + std::string(name) + after}});
    }

    const TailPage& page_;
    Json lines_ = Json::array();
    SetMs at_ = 0;
};

}  // namespace

Json exported(const TailPage& page) {
    const GroupId set = page.next_page_after_index ? page.set : page.set.next();
    return {
        {"lines", ExportedLines(page).take()},
        {"gaps", page.missing_entries_warnings},
        {"next", page.set ? Json(absl::StrCat(set.value(), ":", page.next_page_after_index.value()))
                          : Json()}};
}

}  // namespace causeway::campus
