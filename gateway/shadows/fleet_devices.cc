// The operations on one device's shadows and commands.
#include <algorithm>
#include <limits>
#include <utility>

#include "core/shadow/reading.h"
#include "core/shadow/texts.h"
#include "gateway/http/system.h"
#include "gateway/shadows/fleet_request.h"

namespace causeway::api::fleet_operations {
namespace {

constexpr std::uint32_t kOutcomeWaitMaxS = 30;

constexpr std::string_view kCommandIsGone =
    "the command is gone: its device was deleted, or its job has withdrawn it";

// Answers when the command has an outcome, or at a time.
class OutcomeWait : public std::enable_shared_from_this<OutcomeWait> {
public:
    // `open_status` is that of an answer without an outcome.
    OutcomeWait(FleetRequestPtr request, std::string id, std::uint32_t wait_s,
                std::uint16_t open_status)
        : request_(std::move(request)),
          id_(std::move(id)),
          until_(request_->api.sets.now() + MonoMs{wait_s} * 1000),
          open_status_(open_status) {}

    // Effect: false unless the request is answered with `command`.
    bool settle(shadow::Answer command) {
        const FleetApi& api = request_->api;
        const bool ended = shadow::tells_outcome(command.json);
        known_ = {ended ? std::uint16_t{200} : open_status_, std::move(command.json)};
        if (ended || api.stopping || api.sets.now() >= until_) {
            request_->answer(std::move(known_));
        }
        return request_->responder.gone();
    }

    void look() {
        constexpr MonoMs kLookAgainMs = 2'000;  // News can be lost.
        FleetApi& api = request_->api;
        stop_waiting();
        if (request_->responder.gone()) {
            return;
        }
        if (!known_.json.empty() && (api.stopping || api.sets.now() >= until_)) {
            request_->answer(std::move(known_));
            return;
        }
        const auto again = [self = shared_from_this()] { self->look(); };
        if (api.sets.now() < until_) {
            news_ = api.news.await({shadow::news_of(request_->subject, id_)}, again);
            alarm_ = api.sets.after(std::min(kLookAgainMs, until_ - api.sets.now()), again);
        }
        if (known_.json.empty()) {
            request_->read({shadow::Query::Kind::kCommand, {}, id_},
                           [self = shared_from_this()](shadow::Answer seen) { self->see(seen); });
            return;
        }
        // The command exists, so a set that has no leader just now is no reason to fail.
        api.sets.read_view<shadow::Answer>(
            slot_of(request_->subject),
            shadow::record_key_of({shadow::Query::Kind::kCommand, request_->subject, id_}),
            [self = shared_from_this()](Called<shadow::Answer> seen) {
                if (seen && seen->status == 200) {
                    self->see(*seen);
                } else if (seen && seen->status == 404 && !self->request_->responder.gone()) {
                    self->stop_waiting();
                    self->request_->answer(shadow::rejection(404, kCommandIsGone, {now_s(), {}}));
                }
            });
    }

private:
    void see(shadow::Answer& command) {
        if (settle(std::move(command))) {
            stop_waiting();
        }
    }
    void stop_waiting() {
        request_->api.news.cancel(std::exchange(news_, 0));
        request_->api.sets.cancel(std::exchange(alarm_, {}));
    }

    FleetRequestPtr request_;
    std::string id_;
    MonoMs until_;
    std::uint16_t open_status_;
    shadow::Answer known_;
    std::uint64_t news_ = 0;
    SetClient::Alarm alarm_{};
};

std::string id_in_path(FleetRequest& request) {
    std::string id = io::percent_decode(request.names.back()).value_or("");
    if (!shadow::is_name(id)) {
        request.problem = sentence({"a command's id ", kNameForm});
    }
    return id;
}

}  // namespace

void list_shadows(const FleetRequestPtr& request) {
    request->query();
    request->read({shadow::Query::Kind::kShadows});
}

void get_shadow(const FleetRequestPtr& request) {
    JsonFields query = request->query();
    request->perform(FleetRequest::name_in(query, "name"), shadow::GetShadow{});
}

void update_shadow(const FleetRequestPtr& request) {
    JsonFields query = request->query();
    const shadow::Document update = shadow::read_update(request->http.body);
    if (update.status != 0 || !update.change) {
        request->answer(shadow::rejection(update.status, update.why, {now_s(), update.token}));
        return;
    }
    request->body();  // A misspelt version must not make the update unconditional.
    request->perform(FleetRequest::name_in(query, "name"),
                     shadow::UpdateShadow{update.version, *update.change}, nullptr, update.token);
}

void delete_shadow(const FleetRequestPtr& request) {
    JsonFields query = request->query();
    const auto version = query.wide("version", 0, std::numeric_limits<std::uint64_t>::max());
    request->perform(FleetRequest::name_in(query, "name"), shadow::DeleteShadow{version});
}

void call(const FleetRequestPtr& request) {
    constexpr std::uint32_t kExpiryS = 3'600;
    constexpr std::size_t kTencentIdBytesMax = 16;
    request->query();
    JsonFields body = request->body();
    body.require("name");
    shadow::Order order = request->order_in(body, "name", kExpiryS);
    const std::uint32_t wait_s = body.number("wait_s", 0, kOutcomeWaitMaxS).value_or(0);
    std::string id = FleetRequest::name_in(body, "id");
    const std::string_view device = request->subject;
    if (id == "get" || id == "." || id == "..") {
        body.refuse("id", "must not be get, . or ..");
    } else if (id.size() > kTencentIdBytesMax &&
               request->api.catalogue()->features_of(device.substr(0, device.find('/'))).dialect ==
                   shadow::Dialect::kTencent) {
        body.refuse("id", "has at most 16 characters in the dialect tencent");
    }
    id = id.empty() ? new_command_id() : id;
    request->notes = {{"command", order.name}, {"id", id}};
    const auto wait = std::make_shared<OutcomeWait>(request, id, wait_s, 202);
    shadow::DeviceCommand command{std::move(order), {}};
    command.traits.notifies = request->notifies_devices_of(device.substr(0, device.find('/')));
    request->perform(id, std::move(command), [wait](shadow::Answer made) {
        if (!wait->settle(std::move(made))) {
            wait->look();
        }
    });
}

void list_commands(const FleetRequestPtr& request) {
    request->read(request->page_query(shadow::Query::Kind::kCommands));
}

void show_command(const FleetRequestPtr& request) {
    const std::uint32_t wait_s = request->query().number("wait_s", 0, kOutcomeWaitMaxS).value_or(0);
    request->end_with_token();
    std::make_shared<OutcomeWait>(request, id_in_path(*request), wait_s, 200)->look();
}

void cancel_command(const FleetRequestPtr& request) {
    request->query();
    request->perform(id_in_path(*request),
                     shadow::SteerCommand{shadow::SteerCommand::Action::kCancel, {}});
}

}  // namespace causeway::api::fleet_operations
