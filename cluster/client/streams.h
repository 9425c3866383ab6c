// The gateway's end of the streams between one gateway loop and every set (INV-once-in-order,
// INV-stream-window, INV-reattach, INV-dead-gateway): numbers the commands, keeps each with the tag
// of its connection until its result is back, sends them again in order to a new leader, and bounds
// what is unanswered. Implements Submitter.
//
// A set is reached like this: whoever leads it is told by the node (LeaderOfSet); the loop attaches
// there with the index of the outputs it has received (or opens a stream); what was not applied is
// sent again, what was applied comes back as outputs. A set nobody speaks for during 5 s is given
// up, unless a partner covers it (covers.h): its sessions here are closed, and another stream is
// opened. When a set splits, so does its stream (command_rerouter.h).
//
// Deterministic: no clock, socket or thread of its own. Used on the gateway loop's thread, or by a
// simulator.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/client/batcher.h"
#include "cluster/client/covers.h"
#include "cluster/client/command_rerouter.h"
#include "cluster/client/receiver.h"
#include "cluster/client/record_reads.h"
#include "core/base/time.h"
#include "core/message/slots.h"
#include "core/message/submitter.h"

namespace causeway::node {

struct StreamsOptions {
    wire::LoopId loop = 0;
    std::uint64_t boot = 0;  // answers to the attachments of an earlier one are not taken for ours
    SlotMap slots;
    std::vector<GroupId> sets;
    std::size_t window_commands = 4096;
    std::size_t window_bytes = 4U << 20;
    // Of the commands in one frame; more go into the next.
    std::size_t frame_bytes = 1U << 20;
    MonoMs retry_ms = 250;          // an attach without an answer is tried again
    MonoMs unavailable_ms = 2'000;  // promise 8
    MonoMs give_up_ms = 5'000;      // promise 8 and INV-dead-gateway
    ConnectStormPacerOptions pacer{};
    BatcherOptions batcher{};
};

// Large because it implements two ports, whose methods all work on the same windows.
class Streams : public Submitter, public Records {
public:
    // `send` hands a frame to the node's core loop; frames to one node stay in order. `now` is the
    // boot clock.
    using Send = absl::AnyInvocable<void(FrameFromLoop)>;
    Streams(const StreamsOptions& options, SubmitterEvents& events, Send send, MonoMs now);

    // Submitter.
    [[nodiscard]] GroupId home(std::string_view key) const override {
        return options_.sets.size() == 1 ? options_.sets.front() : options_.slots.set_of(key);
    }
    [[nodiscard]] GroupId owner(Slot slot) const override { return options_.slots.owner(slot); }
    [[nodiscard]] NodeId leader_of(GroupId set) const override { return streams_.at(set).leader; }
    bool submit_to(GroupId set, std::string_view command, const CommandTag& tag) override {
        return Streams::submit_for(set, kNoSlot, command, tag);
    }
    bool submit_for(GroupId set, Slot slot, std::string_view command,
                    const CommandTag& tag) override;
    void watch_splits(SplitWatcher&& split) override { division_.add_split_watcher(std::move(split)); }
    bool withdraw(std::string_view key, const CommandTag& tag) override;
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return options_.sets; }
    void acknowledge(std::string_view client_id, const AckRange& range, bool urgent) override;
    bool submit_unlogged(std::string_view key, const Publish& publish) override;
    [[nodiscard]] bool has_room(GroupId set) const override;
    [[nodiscard]] bool is_braked(GroupId set) const override;
    [[nodiscard]] SlowReaders slow_readers() const override {
        return {slow_readers_.list, slow_readers_.version, slow_readers_.wide_filters};
    }
    [[nodiscard]] std::size_t run_messages_max(GroupId set) const override;
    [[nodiscard]] bool available(GroupId set) const override;
    [[nodiscard]] bool all_available() const override;
    [[nodiscard]] const std::string* elsewhere() const override {
        return elsewhere_ ? &*elsewhere_ : nullptr;
    }
    [[nodiscard]] GroupId taker_of(GroupId set) const override { return covers_.set_or_covering_partner(set); }
    [[nodiscard]] std::uint64_t sent_twice() const override { return covers_.sent_to_set_and_partner_count(); }
    void want_covers() override {
        if (!covers_.is_enabled()) {
            covers_.enable();
            stir();
        }
    }
    [[nodiscard]] Pacing pacing() const override;
    void end_pacing() override;
    void flush() override;
    [[nodiscard]] Records* records() override { return this; }

    // Records.
    void find(std::string_view key, Take take) override {
        read_for(home(key), slot_of(key), RecordQuery{std::string(key), false, {}, 1},
                 std::move(take));
    }
    void read(GroupId set, const RecordQuery& query, Take take) override {
        read_for(set, kNoSlot, query, std::move(take));
    }
    void read_for(GroupId set, Slot slot, const RecordQuery& query, Take take) override;
    void watch(Changed changed) override { reads_.watch(std::move(changed)); }

    // Effect: takes what came from the node, calls the events, then on_room() if a window opened.
    void take(std::vector<ToLoop>& messages, MonoMs now);
    // Effect: gives up every set that said nothing for give_up_ms, and all of them when this was
    // not called for so long. Before anything is sent or taken.
    void give_up_silent(MonoMs now);
    // Effect: retries and time limits. Returns after how long it is to be called again: kTickMs
    // while anything waits, else when a silent set would be given up.
    MonoMs on_tick(MonoMs now);

    [[nodiscard]] std::uint64_t unlogged_dropped() const { return unlogged_dropped_; }
    [[nodiscard]] std::uint64_t streams_lost() const { return streams_lost_; }

    static constexpr MonoMs kTickMs = 20;

protected:
    // Something waits after on_tick() has named a long time: the next tick is due in kTickMs.
    // Returns the time.
    virtual MonoMs wake() { return now_; }
    // Without a call of on_beat(), the first flush() or tick after the beat sends the batches.
    Batcher batcher_;

private:
    friend class CommandRerouter;
    friend class LeaderMessageReceiver;
    using Stream = CommandChannel;

    void take(const LeaderOfSet& leader);
    void take(const PeerLinkReset& reset);
    void take(const GatewayCount& count);
    void take(const SlotMapUpdate& layout) { division_.on_slot_map_update(layout); }
    void take(const ClientRedirect& told);
    void take(const wire::RecordsChanged& changed) { reads_.take(changed); }

    Stream& stream_of(std::string_view key) { return stream_of(home(key)); }
    Stream& stream_of(GroupId set);
    [[nodiscard]] bool has_room(const Stream& stream) const;
    void tell_room();
    void stir();
    void note_work(Stream& stream);
    // Effect: numbers it, or gives it to the pacer.
    void enqueue(Stream& stream, ConnectStormPacer::HeldCommand&& one);
    void add(Stream& stream, std::string command, const CommandTag& tag, Slot slot = kNoSlot);
    // Effect: numbers a command for which ConnectStormPacer::is_paced() holds.
    void add_paced(Stream& stream, ConnectStormPacer::HeldCommand held);
    // Effect: numbers what the pacer lets go.
    void go_on(Stream& stream);
    void reach(Stream& stream);
    void detach(Stream& stream);
    void lose(Stream& stream);
    void send_acks(Stream& stream);
    void flush(Stream& stream);
    void ask(const Stream& stream, std::uint64_t question);
    void ask_all(const Stream& stream);

    StreamsOptions options_;
    SubmitterEvents& events_;
    Send send_;
    MonoMs now_;
    std::map<GroupId, Stream> streams_;
    std::vector<Stream*> with_work_;  // since the last flush(), or kept back by it
    bool asleep_ = false;
    MonoMs give_up_at_ = 0;  // no set is given up before
    RecordReads reads_;
    CommandRerouter division_{*this, options_.slots};
    LeaderMessageReceiver receiver_{*this, events_};
    Covers covers_{{streams_, events_, [this](Stream& stream) { note_work(stream); },
                    [this](Stream& stream) {
                        reads_.give_up(stream.set);
                        reach(stream);
                    },
                    [this](Stream& stream) { receiver_.answer_deferred_retained_publishes(stream); }}};
    std::optional<std::string> elsewhere_;
    struct {
        std::string list;
        std::string wide_filters;
        std::uint8_t version = 0;
    } slow_readers_;  // of all sets
    wire::Attachment last_attachment_;
    MonoMs acks_since_ = 0;  // 0: no acknowledgement waits
    std::uint64_t unlogged_dropped_ = 0;
    std::uint64_t streams_lost_ = 0;
};

}  // namespace causeway::node
