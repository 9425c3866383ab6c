#include "gateway/program/serve/file_reader.h"

#include <algorithm>
#include <utility>

#include "core/io/timer.h"
#include "gateway/files/store/store.h"

namespace causeway::root {
namespace {

// Its SetClient only reads, so it needs no results, and only its timer has to be driven.
class LoopFileReader final : public files::Reader {
public:
    LoopFileReader(io::Loop& loop, Submitter& submitter)
        : sets_(submitter, [&loop] { return loop.now_ms(); }),
          timer_(loop, [this] { sets_.on_timer(); }),
          hook_(loop.at_turn_end([this] {
              if (const MonoMs due = sets_.deadline(); due != 0) {
                  timer_.start(due - std::min(due, sets_.now()));
              }
          })) {}

    void find(std::string_view name, TakeFile take) override {
        reader_.find(name, std::move(take));
    }
    void find(files::FileId id, TakeFile take) override { reader_.find(id, std::move(take)); }
    void read_block(files::FileId id, std::uint32_t index, TakeBlock take) override {
        reader_.read_block(id, index, std::move(take));
    }

private:
    SetClient sets_;
    files::SetReader reader_{sets_};
    io::Timer timer_;
    io::TurnHook hook_;
};

}  // namespace

std::unique_ptr<files::Reader> make_file_reader(io::Loop& loop, Submitter& submitter) {
    return std::make_unique<LoopFileReader>(loop, submitter);
}

}  // namespace causeway::root
