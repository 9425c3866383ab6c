#include "gateway/admin/scopes/request.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "gateway/access/auth/repeated_key.h"

namespace causeway::scopes {
namespace {

constexpr std::size_t kReadsMax = 32;  // of one request at once

// Reads records on the admin loop. `done` is moved back to the request's loop, and ends there.
struct RecordReads : std::enable_shared_from_this<RecordReads> {
    using Done = absl::AnyInvocable<void(const StoredDevices* stored)>;  // null: a read has failed

    RecordReads(const Hub& of, io::Loop& asker, std::vector<std::string> wanted, Done take)
        : hub(of), loop(asker), keys(std::move(wanted)), done(std::move(take)) {}

    void go_on() {
        while (!failed && !keys.empty() && under_way < kReadsMax) {
            const std::string key = std::move(keys.back());
            keys.pop_back();
            ++under_way;
            hub.find_record(key, [self = shared_from_this()](const RecordsFound* found) {
                self->take_record(found);
            });
        }
        if (under_way == 0 && done != nullptr) {
            loop.post([take = std::exchange(done, nullptr), all = std::move(stored),
                       whole = !failed]() mutable { take(whole ? &all : nullptr); });
        }
    }

    void take_record(const RecordsFound* found) {
        --under_way;
        failed = failed || found == nullptr;
        if (found != nullptr && !found->records.empty()) {
            const Record& record = found->records.front();
            stored[record.key] = {record.revision, auth::decode_device(record.key, record.value)};
        }
        go_on();
    }

    const Hub& hub;
    io::Loop& loop;
    std::vector<std::string> keys;
    Done done;
    StoredDevices stored;
    std::size_t under_way = 0;
    bool failed = false;
};

bool is_of_products(const access::Scope& scope, std::string_view key) {
    const auto parts = auth::parse_device_key(key);
    return parts && scope.has_product(parts->product);
}

}  // namespace

void Request::ask_handler(TakeAnswer take) {
    api::Call copy{call.loop, call.request, io::HttpResponder::local(std::move(take)),
                   call.peer, call.who,     call.route,
                   call.names};
    handler_(copy);
}

void Request::look_up(std::string path, TakeAnswer take) {
    io::HttpRequest get;
    get.method = "GET";
    get.target = get.path = std::move(path);
    TakeAnswer hand_back = [&loop = call.loop,
                            to = std::move(take)](io::HttpResponse answer) mutable {
        loop.post(
            [told = std::move(to), all = std::move(answer)]() mutable { told(std::move(all)); });
    };
    hub.loop.post([&there = hub, asked = std::move(get), to = std::move(hand_back)]() mutable {
        there.routes.handle({there.loop,
                             std::move(asked),
                             io::HttpResponder::local(std::move(to)),
                             {},
                             {"scope", access::Role::kReadOnly, {}, {}}});
    });
}

void Request::read_devices(std::vector<std::string> keys, TakeDevices take) {
    std::erase_if(keys, [this](const std::string& key) { return !is_of_products(scope, key); });
    std::ranges::sort(keys);
    keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
    auto done = [self = shared_from_this(),
                 to = std::move(take)](const StoredDevices* stored) mutable {
        if (stored != nullptr) {
            to(*stored);
            return;
        }
        self->respond(api::Error{503, "unavailable",
                                 "nothing was done: the devices cannot be read just now; try again"}
                          .response(1));
    };
    if (keys.empty()) {
        call.loop.post([told = std::move(done)]() mutable {
            const StoredDevices none;
            told(&none);
        });
        return;
    }
    auto reads = std::make_shared<RecordReads>(hub, call.loop, std::move(keys), std::move(done));
    hub.loop.post([begun = std::move(reads)] { begun->go_on(); });
}

void Request::read_owners(std::vector<std::string> keys, TakeDevices take) {
    read_devices(scope.tag.empty() ? std::vector<std::string>() : std::move(keys), std::move(take));
}

bool Request::holds(std::string_view key, const StoredDevices& stored) const {
    if (scope.tag.empty()) {
        return is_of_products(scope, key);
    }
    const auto found = stored.find(key);
    return found != stored.end() && found->second.device &&
           scope.holds(found->second.device->product, found->second.device->tags);
}

void Request::deny(std::string_view kind_of_thing) {
    refuse(404, concat("no such ", kind_of_thing));
}

std::string Request::name(std::size_t index) const {
    return io::percent_decode(call.names.at(index)).value_or("");
}

std::optional<Json> Request::body() {
    const std::string& text = call.request.body;
    Json json = text.empty() ? Json::object() : api::parse_json(text);
    if (!json.is_object()) {
        refuse(400, "the body must be a JSON object");
        return std::nullopt;
    }
    if (const std::string twice = auth::repeated_key(text); !twice.empty()) {
        refuse(400, concat("the key ", twice, " is given twice"));
        return std::nullopt;
    }
    return json;
}

}  // namespace causeway::scopes
