#include "cluster/link/transport.h"

#include <utility>

namespace causeway::link {

SameThreadTransport::SameThreadTransport(io::Loop& loop, const DialOptions& dial, Handler& owner)
    : event_handler_(owner),
      tcp_user_timeout_ms_(dial.tcp_user_timeout_ms),
      tcp_stream_(io::TcpStream::connect(loop, dial.target, *this)) {}

SameThreadTransport::SameThreadTransport(io::StreamPtr accepted, ssl_ctx_st* server, Handler& owner)
    : event_handler_(owner), tcp_stream_(std::move(accepted)) {
    if (auto session = io::TlsSession::server(server); session && tcp_stream_ != nullptr) {
        tcp_stream_->start(*this, std::move(*session));
    }
}

void SameThreadTransport::on_open(io::Stream& stream) {
    if (tcp_user_timeout_ms_ != 0) {
        tcp_stream_->set_unacknowledged_limit(tcp_user_timeout_ms_);
    }
    event_handler_.on_open(certified_name(stream.tls()));
}

}  // namespace causeway::link
