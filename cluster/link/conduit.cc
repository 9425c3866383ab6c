#include "cluster/link/conduit.h"

#include <utility>

namespace causeway::link {

DirectConduit::DirectConduit(io::Loop& loop, const Dial& dial, Owner& owner)
    : owner_(owner),
      unacknowledged_limit_ms_(dial.unacknowledged_limit_ms),
      stream_(io::TcpStream::connect(loop, dial.to, *this)) {}

DirectConduit::DirectConduit(io::StreamPtr accepted, ssl_ctx_st* server, Owner& owner)
    : owner_(owner), stream_(std::move(accepted)) {
    if (auto session = io::TlsSession::server(server); session && stream_ != nullptr) {
        stream_->start(*this, std::move(*session));
    }
}

void DirectConduit::on_open(io::Stream& stream) {
    if (unacknowledged_limit_ms_ != 0) {
        stream_->set_unacknowledged_limit(unacknowledged_limit_ms_);
    }
    owner_.on_open(certified_name(stream.tls()));
}

}  // namespace causeway::link
