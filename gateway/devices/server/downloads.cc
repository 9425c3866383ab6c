#include "gateway/devices/server/downloads.h"

#include <algorithm>

#include "core/base/concat.h"
#include "core/io/tcp_stream.h"
#include "core/message/topic.h"
#include "gateway/access/identity/refusal_log.h"
#include "gateway/devices/server/shard.h"

namespace causeway::net {
namespace {

using downloads::kPieceBytes;

// Encrypting and sending this much delays the loop's other clients by about a tenth of a
// millisecond. A step that sends less counts as kStepBytesMin.
constexpr std::uint64_t kTurnBytes = std::uint64_t{2} * kPieceBytes;
constexpr std::uint64_t kStepBytesMin = 4U << 10U;
constexpr MonoMs kGrantMs = 5'000;
constexpr MonoMs kRetryMs = 200;
constexpr MonoMs kRetryForMs = 10'000;
constexpr MonoMs kHttpIdleMs = 60'000;
constexpr std::size_t kOrdersMax = 16;           // of a connection
constexpr std::uint32_t kPlacesOfDeviceMax = 8;  // on a loop

// Whether the socket has not taken what it was given. If so, on_writable() will come.
bool is_behind(const io::Stream& stream) {
    return stream.buffer_bytes() != 0 || stream.queued_bytes() > io::kWritableMarkBytes;
}

std::uint64_t next_step_bytes(const downloads::BlockRequest& request) {
    return std::min<std::uint64_t>(std::uint64_t{request.count} * request.block_bytes,
                                   std::max(kPieceBytes, request.block_bytes));
}

// The product that is meant if the topic is one of AWS's, which name none. Empty: it is no device.
std::string_view product_of(Connection& connection, std::string_view topic) {
    return device_of(connection).empty() ? std::string_view()
                                         : connection.session().devices().product_of_thing(
                                               topic_level(topic, 3).value_or(""));
}

// Closes the connection at once, so that its client sees a response that is too short.
void break_off(transport::Protocol& connection) { connection.on_left(transport::Leaving::kFailed); }

// Counts the connection for this device in the place of the one in `counted`. Empty means none.
void count_for(const std::string& device, std::string& counted,
               absl::flat_hash_map<std::string, std::uint32_t>& counts) {
    if (!counted.empty() && --counts[counted] == 0) {
        counts.erase(counted);
    }
    counted = device;
    if (!counted.empty()) {
        ++counts[counted];
    }
}

void write_to_http(Connection& connection, SharedBytes bytes) {
    transport::Channel& channel = connection.channel();
    if (transport::stage::Online* online = channel.online()) {
        online->bytes_out += bytes.size();
    }
    channel.begin_message(bytes.size());
    channel.stream().write(std::move(bytes));
}

}  // namespace

Downloads::Downloads(Shard& shard, downloads::NodeDownloads& node, DownloadOptions options,
                     std::unique_ptr<files::Reader> reader)
    : shard_(shard),
      node_(node),
      options_(std::move(options)),
      reader_(std::move(reader)),
      checks_(shard, *reader_),
      pace_timer_(shard.loop(),
                  [this] {
                      node_.pacer.on_timer(paced_until_, shard_.loop().now_ms());
                      shard_.loop().again();
                  }),
      timers_(shard.loop(), {}, [this](std::uint64_t nonce) { on_timer(nonce); }),
      hook_(shard.loop().at_turn_end([this] { end_turn(); })) {
    shard.connections().responders().add(*this);
    shard.connections().shared().translators.serve_files_by(*this);
}

// --- requests ------------------------------------------------------------------------------------

bool Downloads::serves(Connection& connection, std::string_view topic) const {
    const auto features_of = [this](std::string_view product) {
        const auto catalogue = shard_.memberships().known_catalogue();
        return catalogue == nullptr ? shadow::Features() : catalogue->features_of(product);
    };
    const std::string_view product = product_of(connection, topic);
    return !product.empty() && downloads::is_block_topic(product, topic, features_of);
}

void Downloads::on_request(Connection& connection, Request request) {
    ++node_.mqtt.requests;
    Client& client = clients_[request.nonce];
    client.connection = &connection;
    auto asked = downloads::read_block_request(product_of(connection, request.topic), request.topic,
                                               request.payload);
    if (client.wait == Wait::kRequest) {
        wake(client, next_step_bytes(asked));
    }
    client.orders.emplace_back(BlockOrder{std::move(asked)});
    if (client.orders.size() < kOrdersMax) {
        acknowledge(shard_.connections(), request);
    } else {
        client.unacknowledged = Request{request.nonce, request.token, {}, {}};
    }
}

void Downloads::on_file_request(std::uint64_t nonce, translation::FileRequest request) {
    ++node_.http.requests;
    Client& client = clients_[nonce];
    client.connection = shard_.connections().slots().find(nonce);
    client.speaks_http = true;
    auto url = shadow::parse_file_url(request.path);
    if (!url) {
        client.refusal = {404, "this is no URL of a file: use the one in the device's command"};
    }
    client.orders.emplace_back(HttpOrder{std::move(request), std::move(url)});
    wake(client);
}

void Downloads::remove(std::uint64_t nonce) {
    const auto found = clients_.find(nonce);
    if (found == clients_.end()) {
        return;
    }
    Client& client = found->second;
    if (client.speaks_http && !client.orders.empty()) {
        release_place(std::get<HttpOrder>(client.orders.front()));
    }
    count_for({}, client.kept_for, kept_);
    timers_.cancel(client.timer);
    clients_.erase(found);
}

FileServer::Use Downloads::use_of(std::uint64_t nonce) const {
    const auto found = clients_.find(nonce);
    if (found == clients_.end() || !found->second.speaks_http) {
        return Use::kNone;
    }
    return found->second.orders.empty() ? Use::kEarlier : Use::kNow;
}

// --- turns ---------------------------------------------------------------------------------------

// A closed connection is released only when its last request has been acknowledged.
Downloads::Client* Downloads::find_open(std::uint64_t nonce) {
    const auto found = clients_.find(nonce);
    if (found == clients_.end()) {
        return nullptr;
    }
    Client& client = found->second;
    if (client.connection->reachable()) {
        return &client;
    }
    const std::optional<Request> unacknowledged = std::move(client.unacknowledged);
    remove(nonce);
    if (unacknowledged) {
        acknowledge(shard_.connections(), *unacknowledged);
    }
    return nullptr;
}

void Downloads::wake(Client& client, std::uint64_t bytes) {
    timers_.cancel(client.timer);
    client.wait = Wait::kTurn;
    woken_.emplace_back(virtual_bytes_ + bytes, client.connection->nonce());
    shard_.loop().again();
}

void Downloads::wait_for(Client& client, Wait what, MonoMs delay_ms) {
    client.wait = what;
    client.timer = timers_.arm_after(delay_ms, client.connection->nonce());
}

// The session decides when a silent client of MQTT is gone, but only while its connection is read.
void Downloads::wait_for_socket(Client& client) {
    const MonoMs now = shard_.loop().now_ms();
    const MonoMs stall_ms = options_.stall_timeout_ms;
    if (client.behind_since == 0 || !client.unacknowledged) {
        client.behind_since = now;
    }
    wait_for(client, Wait::kSocket, client.speaks_http ? stall_ms : std::min(stall_ms, kGrantMs));
    if (now - client.behind_since >= stall_ms) {
        ++node_.stalled;
        const std::uint64_t nonce = client.connection->nonce();
        break_off(*client.connection);
        static_cast<void>(find_open(nonce));  // It acknowledges what holds the connection.
    }
}

void Downloads::on_writable(std::uint64_t nonce) {
    const auto found = clients_.find(nonce);
    if (found != clients_.end() && found->second.wait == Wait::kSocket) {
        found->second.behind_since = 0;
        wake(found->second);
    }
}

void Downloads::on_timer(std::uint64_t nonce) {
    Client* client = find_open(nonce);
    if (client == nullptr) {
        return;
    }
    const bool is_stalled = client->wait == Wait::kSocket;
    if (!client->speaks_http && client->wait == Wait::kRequest) {
        remove(nonce);
    } else if (!client->speaks_http || client->wait == Wait::kRetry) {
        wake(*client);
    } else if (is_stalled || client->connection->session().half_open()) {
        node_.stalled += is_stalled ? 1 : 0;
        break_off(*client->connection);
    }
}

void Downloads::end_turn() {
    if (line_.empty() && woken_.empty()) {
        return;
    }
    for (const Place& place : woken_) {
        line_.push(place);
    }
    woken_.clear();
    const MonoMs now = shard_.loop().now_ms();
    for (std::uint64_t spent = 0; spent < kTurnBytes && !line_.empty() && paced_until_ <= now;) {
        const std::size_t waiting = line_.size() + woken_.size();
        const std::uint64_t nonce = line_.top().second;
        line_.pop();
        Client* client = find_open(nonce);
        const bool is_due = client != nullptr && client->wait == Wait::kTurn;
        const std::uint64_t bytes = is_due ? step(*client) : 0;
        if (bytes != 0) {
            paced_until_ = node_.pacer.pay(bytes, now);
        }
        virtual_bytes_ += (bytes + waiting - 1) / waiting;
        spent += std::max(bytes, kStepBytesMin);
        shard_.loop()
            .again();  // The next turn sends the reads of this one, and takes further steps.
    }
    if (paced_until_ > now) {
        pace_timer_.start(paced_until_ - now);
    }
}

// --- steps ---------------------------------------------------------------------------------------

std::uint64_t Downloads::step(Client& client) {
    if (is_behind(client.connection->channel().stream())) {
        wait_for_socket(client);
        return 0;
    }
    client.behind_since = 0;
    return std::visit([&](auto& order) { return step(client, order); }, client.orders.front());
}

std::uint64_t Downloads::step(Client& client, HttpOrder& order) {
    Connection& connection = *client.connection;
    if (order.reply && order.reply->begin == order.reply->end) {
        // The next response would overtake what is queued, and closing would wait only briefly.
        if (connection.channel().stream().queued_bytes() != 0) {
            wake(client);
            return 0;
        }
        const bool keeps_alive = order.reply->keeps_alive;
        release_place(order);
        finish_order(client);
        connection.session().on_not_read(shard_.loop().now_ms());
        shard_.connections().shared().translators.on_file_sent(connection.channel(), keeps_alive);
        connection.on_translator_due();
        return 0;
    }
    const auto make_claim = [&] {
        return DownloadChecks::Claim{order.url->device, order.url->command, order.url,
                                     connection.session().host()};
    };
    if (!client.refusal && !is_granted(client, order.request.path, make_claim)) {
        return 0;
    }
    if (!order.reply) {
        begin_reply(client, order);
        wake(client, std::min<std::uint64_t>(kPieceBytes, order.reply->end - order.reply->begin));
        return order.reply->head.size();
    }
    if (client.refusal) {
        note_refusal(client, order.url->device, *client.refusal);
        break_off(connection);
        return 0;
    }
    downloads::HttpReply& reply = *order.reply;
    SharedBytes bytes = bytes_at(client, reply.begin).slice(0, reply.end - reply.begin);
    const std::uint64_t size = bytes.size();
    if (size != 0) {
        write_to_http(connection, std::move(bytes));
        client.piece = {};
        node_.http.bytes += size;
        reply.begin += size;
        wake(client, std::min<std::uint64_t>(kPieceBytes, reply.end - reply.begin));
    }
    return size;
}

void Downloads::begin_reply(Client& client, HttpOrder& order) {
    const std::string device = order.url ? order.url->device : "";
    if (!client.refusal) {
        order.has_place = true;
        const bool node_is_full = ++node_.connections > options_.connections_max;
        if (++places_[device] > kPlacesOfDeviceMax) {
            client.refusal = {429, "this device has too many downloads at once"};
        } else if (node_is_full) {
            client.refusal = {503, "this node has downloads.connections_max downloads: try again"};
        }
    }
    transport::Channel& channel = client.connection->channel();
    if (client.refusal) {
        release_place(order);
        note_refusal(client, device, *client.refusal);
        order.reply = downloads::reply_to(order.request, *client.refusal);
    } else {
        // No other limit counts a connection that stays without a login.
        if (order.request.keeps_alive && client.connection->session().half_open()) {
            count_for(device, client.kept_for, kept_);
            order.request.keeps_alive = kept_[device] <= kPlacesOfDeviceMax;
        }
        order.reply = downloads::reply_to(order.request, *client.grant.file);
        if (order.reply->status == 416) {
            note_refusal(client, device, {416, "the range is not within the file"});
        }
        channel.step(transport::event::UrlVerified{});
        static_cast<void>(channel.limit_output());
    }
    write_to_http(*client.connection, SharedBytes::copy(order.reply->head));
}

void Downloads::release_place(HttpOrder& order) {
    if (!std::exchange(order.has_place, false)) {
        return;
    }
    --node_.connections;
    if (--places_[order.url->device] == 0) {
        places_.erase(order.url->device);
    }
}

std::uint64_t Downloads::step(Client& client, BlockOrder& order) {
    const downloads::BlockRequest& request = order.request;
    const std::uint64_t nonce = client.connection->nonce();
    const auto make_claim = [&] { return DownloadChecks::Claim{request.device, request.command}; };
    if (request.refusal) {
        client.refusal = request.refusal;
    } else if (!client.connection->session().devices().speaks_for(request.device)) {
        client.refusal = {403, "this connection does not speak for the device in the topic"};
    }
    if (!client.refusal && !is_granted(client, request.topics, make_claim)) {
        return 0;
    }
    if (!client.refusal && !request.wants_description && order.offsets.empty()) {
        if (auto offsets = downloads::offsets_of(request, client.grant.file->size)) {
            order.offsets = std::move(*offsets);
        } else {
            client.refusal = std::move(offsets.error());
        }
    }
    std::uint64_t sent = 0;
    while (!client.refusal && !order.offsets.empty() && sent < kPieceBytes) {
        const std::uint64_t offset = order.offsets.back();
        const std::uint64_t size =
            std::min<std::uint64_t>(request.block_bytes, client.grant.file->size - offset);
        while (order.block.size() < size) {
            const SharedBytes bytes = bytes_at(client, offset + order.block.size());
            if (bytes.empty()) {
                return sent;
            }
            order.block += bytes.view().substr(0, size - order.block.size());
        }
        const auto answer =
            downloads::block_answer(request, offset, std::exchange(order.block, {}));
        const bool fits = send_to_one(shard_.connections(), nonce, answer.topic, answer.payload);
        if (find_open(nonce) == nullptr) {
            return sent;
        }
        if (!fits) {
            client.refusal = {400, "the block exceeds the client's Maximum Packet Size",
                              "BlockSizeOutOfBounds"};
            break;
        }
        node_.mqtt.bytes += size;
        sent += answer.topic.size() + answer.payload.size();
        order.offsets.pop_back();
    }
    if (!client.refusal && !order.offsets.empty()) {
        wake(client, next_step_bytes(request));
        return sent;
    }
    return sent + end_block_order(client, request);
}

std::uint64_t Downloads::end_block_order(Client& client, const downloads::BlockRequest& request) {
    const std::uint64_t nonce = client.connection->nonce();
    std::optional<dialect::Spoken> last;
    if (client.refusal) {
        note_refusal(client, request.device, *client.refusal);
        last = downloads::refusal_answer(request, *client.refusal);
    } else if (request.wants_description) {
        last = downloads::description_answer(request, *client.grant.file);
    }
    const std::optional<Request> unacknowledged = std::exchange(client.unacknowledged, {});
    finish_order(client);
    if (last) {
        send_to_one(shard_.connections(), nonce, last->topic, last->payload);
    }
    if (unacknowledged) {
        acknowledge(shard_.connections(), *unacknowledged);
    }
    return last ? last->payload.size() : 0;
}

void Downloads::finish_order(Client& client) {
    client.orders.pop_front();
    client.refusal.reset();
    client.failing_since = 0;
    client.piece = {};
    if (client.orders.empty()) {
        wait_for(client, Wait::kRequest, client.speaks_http ? kHttpIdleMs : kGrantMs);
    } else {
        wake(client, next_step_bytes(std::get<BlockOrder>(client.orders.front()).request));
    }
}

void Downloads::note_refusal(Client& client, std::string_view device,
                             const downloads::Refusal& refusal) {
    node_.count_refusal(refusal.status);
    if (RefusalLog* log = client.connection->channel().listener().services.refusals) {
        log->limited(client.connection->session().host(), device,
                     concat("its download is refused with ", refusal.status), refusal.why,
                     shard_.loop().now_ms());
    }
}

// --- reads ---------------------------------------------------------------------------------------

bool Downloads::is_granted(Client& client, const std::string& key,
                           absl::FunctionRef<DownloadChecks::Claim()> make_claim) {
    if (client.grant.claim == key && shard_.loop().now_ms() < client.grant.until) {
        return true;
    }
    if (checks_.is_crowded()) {
        wait_for(client, Wait::kRetry, kRetryMs);
        return false;
    }
    DownloadChecks::Claim claim = make_claim();
    claim.known = client.grant.file;
    client.wait = Wait::kRead;
    checks_.check(std::move(claim),
                  [this, key, nonce = client.connection->nonce()](DownloadChecks::Verdict verdict) {
                      if (Client* waiting = find_open(nonce)) {
                          on_verdict(*waiting, key, std::move(verdict));
                      }
                  });
    return false;
}

// A download that was granted goes on while a set is silent, for example during an election.
void Downloads::on_verdict(Client& client, const std::string& key,
                           DownloadChecks::Verdict verdict) {
    const bool is_renewal = client.grant.claim == key;
    if (!verdict && verdict.error().is_temporary() && !is_renewal) {
        on_no_answer(client, std::move(verdict.error()));
        return;
    }
    if (verdict && is_renewal && (*verdict)->id != client.grant.file->id) {
        verdict = tl::unexpected(
            downloads::Refusal{410, "the job was replaced by one with another file: begin again"});
    }
    client.failing_since = verdict ? 0 : client.failing_since;
    if (verdict || verdict.error().is_temporary()) {
        client.grant = {key, verdict.value_or(client.grant.file),
                        shard_.loop().now_ms() + kGrantMs};
    } else {
        client.grant = {};
        client.refusal = std::move(verdict.error());
    }
    wake(client);
}

SharedBytes Downloads::bytes_at(Client& client, std::uint64_t offset) {
    using Outcome = downloads::BlockCache::Outcome;
    const std::uint64_t start = offset - (offset % kPieceBytes);
    if (!client.piece.empty() && client.piece_offset == start) {
        return client.piece.slice(offset - start);
    }
    const DownloadChecks::SharedFile& file = client.grant.file;
    auto take = [this, start, nonce = client.connection->nonce()](files::Read<SharedBytes> piece) {
        shard_.loop().post([this, start, nonce, piece = std::move(piece)]() mutable {
            if (Client* waiting = find_open(nonce)) {
                on_piece(*waiting, start, std::move(piece));
            }
        });
    };
    auto [outcome, piece] = node_.cache.find(file->id, offset, std::move(take));
    client.piece = std::move(piece);
    client.piece_offset = start;
    if (outcome == Outcome::kBusy) {
        wait_for(client, Wait::kRetry, kRetryMs);
    } else if (outcome != Outcome::kFound) {
        client.wait = Wait::kRead;
    }
    if (outcome == Outcome::kMustRead) {
        // Reads count towards the rate, so a cache that is too small does not swamp the sets.
        const auto index = static_cast<std::uint32_t>(offset / files::kBlockBytes);
        paced_until_ = node_.pacer.pay(file->block_size(index), shard_.loop().now_ms());
        ++node_.block_reads;
        reader_->read_block(file->id, index,
                            [&cache = node_.cache, file, index](files::Read<files::Block> block) {
                                if (block && (*block)->size() != file->block_size(index)) {
                                    block = tl::unexpected(files::ReadError::kUnavailable);
                                }
                                cache.put(file->id, index, block);
                            });
    }
    return client.piece.slice(offset - start);
}

void Downloads::on_piece(Client& client, std::uint64_t offset, files::Read<SharedBytes> piece) {
    if (piece) {
        client.piece = std::move(*piece);
        client.piece_offset = offset;
        client.failing_since = 0;
    } else if (piece.error() == files::ReadError::kNotFound) {
        client.refusal = {404, "the file was deleted"};
    } else {
        on_no_answer(client, {503, "the file's set does not answer: try again"});
        return;
    }
    wake(client);
}

void Downloads::on_no_answer(Client& client, downloads::Refusal refusal) {
    const MonoMs now = shard_.loop().now_ms();
    client.failing_since = client.failing_since == 0 ? now : client.failing_since;
    if (now - client.failing_since < kRetryForMs) {
        wait_for(client, Wait::kRetry, kRetryMs);
    } else {
        client.refusal = std::move(refusal);
        wake(client);
    }
}

}  // namespace causeway::net
