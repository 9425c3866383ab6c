#include "gateway/clients/net/translators.h"

namespace causeway::net {

std::string Translators::take(transport::Channel& channel, std::string_view bytes) {
    std::string packets;
    std::string reply;
    device_http::Translator& http = *all_.at(channel.nonce());
    http.take(bytes, packets, reply);
    if (channel.standing() == transport::Standing::kHalfOpen && packets.empty() &&
        !channel.listener().services.admission.keep_early(channel.nonce(), http.held_bytes()) &&
        http.held_bytes() > kEarlySmall) {
        http.refuse({503, "too many large requests wait for their login: try again"}, reply);
    }
    channel.write_answer(reply);
    return packets;
}

void Translators::answer(transport::Channel& channel, std::string_view packets) {
    std::string reply;
    all_.at(channel.nonce())->answer(packets, reply);
    channel.write_answer(reply);
    if (transport::stage::Online* online = channel.online()) {
        online->bytes_out += reply.size();
    }
}

bool Translators::end_if_over(std::uint64_t nonce, session::Session& session,
                              session::Effects& out) {
    const auto found = all_.find(nonce);
    if (found == all_.end() || !found->second->is_over()) {
        return false;
    }
    session.on_last_word(found->second->fault(), out);
    all_.erase(found);
    return true;
}

}  // namespace causeway::net
