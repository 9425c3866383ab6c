#include "test/sim/cluster/coap_device.h"

#include <utility>

#include "core/base/concat.h"

namespace causeway::sim {

// It repeats sooner than «RFC 7252» has it, so that a run of seconds has many repeats.
void CoapDevice::act() {
    world_.after(world_.delay(50 * kMs, 300 * kMs), [this] { act(); });
    if (translator_ && translator_->deadline() != 0 && translator_->deadline() <= now_ms()) {
        coap::Translator::Output out;
        translator_->on_timer(now_ms(), out);
        pass_on(std::move(out));
    }
    if (translator_ &&
        (asking_ ? world_.now() > asking_->since + 4 * kSecond : translator_->is_over())) {
        end_socket(world_, socket_);
        let_go();
    }
    if (asking_ && asking_->repeats) {
        ++notes_.totals.coap_repeats;
        send(asking_->message);
    } else if (!asking_ && notes_.goes_on()) {
        ask();
    }
}

void CoapDevice::ask() {
    if (!socket_) {
        const Fleet::Gateway to = notes_.fleet.pick_gateway();
        if (to.gateway == nullptr) {
            return;
        }
        socket_ = open_socket_to(world_, to, *this, 0);
        socket_->translated = true;
        translator_ = std::make_unique<coap::Translator>(1U << 20, false, world_.random.next());
    }
    const ShadowNotes::Drawn drawn = notes_.draw(key_, false);
    coap::Message message{coap::Type::kConfirmable, coap::kPost,
                          static_cast<std::uint16_t>(drawn.id), concat(drawn.id)};
    message.add(coap::Option::kUriPath, drawn.topic);
    message.add(coap::Option::kUriQuery, "u=" + key_);
    message.payload = drawn.payload;
    send(message);
    asking_ = {drawn.id, std::move(message), world_.now()};
}

void CoapDevice::travel(Action arrives) {
    if (world_.random.chance(1, 4)) {
        return;
    }
    world_.after(world_.delay(kMs, world_.random.chance(1, 5) ? 800 * kMs : 20 * kMs),
                 [this, endings = endings_, then = std::move(arrives)]() mutable {
                     if (endings == endings_) {
                         then();
                     }
                 });
}

void CoapDevice::send(const coap::Message& message) {
    travel([this, datagram = coap::encode(message)] {
        coap::Translator::Output out;
        translator_->take(datagram, now_ms(), out);
        pass_on(std::move(out));
    });
}

void CoapDevice::on_bytes(std::uint64_t /*connection*/, std::string_view bytes) {
    coap::Translator::Output out;
    translator_->answer(bytes, now_ms(), out);
    pass_on(std::move(out));
}

void CoapDevice::pass_on(coap::Translator::Output out) {
    if (!out.packets.empty()) {
        write_to(world_, socket_, std::move(out.packets));
    }
    for (std::string& reply : out.replies) {
        travel([this, datagram = std::move(reply)] { take(coap::decode(datagram).value()); });
    }
}

void CoapDevice::take(const coap::Message& message) {
    if (message.type == coap::Type::kConfirmable) {
        send({coap::Type::kAck, coap::kEmpty, message.id});
    }
    if (asking_ && message.type == coap::Type::kAck && message.id == asking_->message.id) {
        asking_->repeats = false;
    }
    if (!asking_ || message.token != asking_->message.token) {
        return;
    }
    const std::size_t id = asking_->id;
    asking_.reset();
    ++notes_.totals.coap_responses;
    if (message.code == coap::code_of(504)) {
        return;
    }
    if (message.payload.starts_with('{')) {
        notes_.hear_answer(message.payload);
    } else if (message.code == coap::kChanged) {  // It should have had its answer.
        notes_.performed(id);
        notes_.history.requests[id].is_owed = true;
    } else {
        notes_.refused(id);
    }
}

void CoapDevice::let_go() {
    if (socket_) {
        socket_->owner = nullptr;
    }
    socket_ = nullptr;
    translator_ = nullptr;
    asking_.reset();
    ++endings_;
}

}  // namespace causeway::sim
