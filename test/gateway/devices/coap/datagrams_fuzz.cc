// libFuzzer: datagrams for the codec, for what is read of DTLS, and for a translator whose session
// answers late, refuses and delivers. Each step is a byte that says what else happens, a byte for
// the size, and a datagram. What decodes must encode to the same bytes, all that the translator
// says must be sound, and a datagram that comes again at once must publish nothing.
#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "core/base/check.h"
#include "core/base/encoding.h"
#include "core/io/dtls.h"
#include "gateway/devices/coap/translator.h"
#include "gateway/devices/mqtt/decode.h"
#include "gateway/devices/mqtt/encode.h"

namespace {

using namespace causeway;  // NOLINT(google-build-using-namespace)

void read_alone(std::string_view datagram) {
    const auto message = coap::decode(datagram);
    CW_CHECK(!message || coap::encode(*message) == datagram);
    CW_CHECK(coap::claim_of(datagram).is_request == (message && message->is_request()));
    const std::string reply = coap::turn_away(datagram, "12345678");
    CW_CHECK(reply.empty() || coap::decode(reply).has_value());
    if (const auto hello = io::read_dtls_hello(datagram)) {
        CW_CHECK(io::hello_verify_request(*hello, "12345678").size() <= datagram.size());
    }
    CW_CHECK(io::dtls_psk_identity(datagram).value_or("").size() <= datagram.size());
    CW_CHECK(!io::has_dtls_finished(datagram) || !datagram.empty());
}

class FuzzedClient {
public:
    // False: it has ended.
    bool step(unsigned what, std::string_view datagram) {
        coap_.take(datagram, now_, out_);
        take_output();
        coap_.take(datagram, now_, out_);
        CW_CHECK(take_output() == 0, "INV-repeat-known");
        refuses_ = (what & 1U) != 0;
        for (; (what & 2U) != 0 && !answers_.empty(); answers_.pop_front()) {
            hear(answers_.front());
        }
        if ((what & 4U) != 0) {
            const std::string payload((what & 8U) != 0 ? 2'500 : 1, 'x');
            mqtt::Publish publish{"a/b", 1, 1};
            publish.payload = payload;
            publish.properties.subscription_identifiers.push_back(identifier_);
            hear(publish);
        }
        if ((what & 16U) != 0) {
            const auto type = (what & 32U) != 0 ? coap::Type::kReset : coap::Type::kAck;
            coap_.take(coap::encode({type, coap::kEmpty, confirmable_id_}), now_, out_);
        }
        if ((what & 64U) != 0 && !coap_.is_over()) {
            now_ = std::max(now_, coap_.deadline());
            coap_.on_timer(now_, out_);
        }
        if (what == 255) {
            hear(mqtt::Disconnect{});
        }
        take_output();
        return !coap_.is_over();
    }

private:
    void hear(const mqtt::Packet& packet) {
        std::string bytes;
        CW_CHECK(mqtt::encode(packet, mqtt::Version::k5, bytes));
        coap_.answer(bytes, now_, out_);
    }

    // Returns how many publishes it has.
    int take_output() {
        const translation::Output all = std::exchange(out_, {});
        for (const std::string& datagram : all.replies) {
            const auto message = coap::decode(datagram);
            CW_CHECK(message.has_value() && datagram.size() <= io::kDatagramBytes);
            if (message && message->type == coap::Type::kConfirmable) {
                confirmable_id_ = message->id;
            }
        }
        const auto code = refuses_ ? mqtt::ReasonCode::kNotAuthorized : mqtt::ReasonCode::kSuccess;
        int publishes = 0;
        for (std::string_view rest = all.packets; !rest.empty();) {
            const auto decoded = std::get<mqtt::Decoded>(mqtt::decode(rest, {mqtt::Version::k5}));
            rest.remove_prefix(decoded.consumed);
            if (std::holds_alternative<mqtt::Connect>(decoded.packet)) {
                answers_.emplace_back(mqtt::Connack{.reason_code = code});
            } else if (const auto* publish = std::get_if<mqtt::Publish>(&decoded.packet)) {
                answers_.emplace_back(mqtt::Puback{publish->packet_id, code});
                ++publishes;
            } else if (const auto* subscribe = std::get_if<mqtt::Subscribe>(&decoded.packet)) {
                mqtt::Suback suback{.packet_id = subscribe->packet_id};
                suback.reason_codes.push_back(code);
                answers_.emplace_back(suback);
                identifier_ = subscribe->properties.subscription_identifier.value_or(1);
            }
        }
        return publishes;
    }

    coap::Translator coap_{300, false, 1};
    translation::Output out_;
    std::deque<mqtt::Packet> answers_;
    MonoMs now_ = 1;
    std::uint32_t identifier_ = 1;
    std::uint16_t confirmable_id_ = 0;
    bool refuses_ = false;
};

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    read_alone(bytes);
    FuzzedClient client;
    for (ByteReader in(bytes); !in.at_end();) {
        const unsigned what = in.u8();
        const std::string_view datagram = in.raw(in.u8());
        read_alone(datagram);
        if (!client.step(what, datagram)) {
            break;
        }
    }
    return 0;
}
