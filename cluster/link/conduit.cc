#include "cluster/link/conduit.h"

#include <utility>

namespace causeway::link {

DirectConduit::DirectConduit(io::Loop& loop, const DialOptions& dial, Owner& owner)
    : event_receiver_(owner),
      unacknowledged_limit_ms_(dial.unacknowledged_limit_ms),
      tcp_stream_(io::TcpStream::connect(loop, dial.to, *this)) {}

DirectConduit::DirectConduit(io::StreamPtr accepted, ssl_ctx_st* server, Owner& owner)
    : event_receiver_(owner), tcp_stream_(std::move(accepted)) {
    if (auto session = io::TlsSession::server(server); session && tcp_stream_ != nullptr) {
        tcp_stream_->start(*this, std::move(*session));
    }
}

void DirectConduit::on_open(io::Stream& stream) {
    if (unacknowledged_limit_ms_ != 0) {
        tcp_stream_->set_unacknowledged_limit(unacknowledged_limit_ms_);
    }
    event_receiver_.on_open(certified_name(stream.tls()));
}

}  // namespace causeway::link
