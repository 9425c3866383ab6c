#include "rules/sink/file_sink.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <condition_variable>
#include <cstdio>
#include <map>
#include <mutex>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "core/io/thread_name.h"
#include "rules/sink/http_request.h"
#include "rules/sink/http_response.h"

namespace causeway::rules {
namespace {

std::string reason_of(std::string_view what) {
    return "file: " + std::string(what) + ": " + std::generic_category().message(errno);
}

// A line is safe only if its file is found again. `file` is open and has this path.
bool sync_name(int file, const std::string& path) {
    const std::size_t slash = path.rfind('/');
    const std::string folder =
        slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1));
    const int descriptor = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptor < 0) {
        return syncfs(file) == 0;  // it may be written and not read
    }
    // Some network file systems have no sync for folders.
    const bool synced = fsync(descriptor) == 0 || errno == EINVAL;
    const int why = errno;
    ::close(descriptor);
    errno = why;
    return synced;
}

// The same for all who have this path, for as long as one of them holds it.
std::shared_ptr<std::mutex> turn_at(const std::string& path) {
    static std::mutex mutex;
    static std::map<std::string, std::weak_ptr<std::mutex>> turns;
    const std::lock_guard lock(mutex);
    std::erase_if(turns, [](const auto& entry) { return entry.second.expired(); });
    std::shared_ptr<std::mutex> turn = turns[path].lock();
    if (turn == nullptr) {
        turns[path] = turn = std::make_shared<std::mutex>();
    }
    return turn;
}

}  // namespace

namespace file_sink {

// The file itself. Used by one thread at a time. The sinks of other sets have the same path, and so
// has the one that this replaced. They take turns, since two that find the file full would both
// rotate it, and push out a file that should be kept.
class AppendedFile {
public:
    explicit AppendedFile(FileSinkOptions options)
        : options_(std::move(options)), turn_(turn_at(options_.path)) {}
    ~AppendedFile() { shut(); }
    AppendedFile(const AppendedFile&) = delete;
    AppendedFile& operator=(const AppendedFile&) = delete;

    // Effect: opens it; waits for no disk.
    Result<> open() {
        descriptor_ = ::open(options_.path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
        struct stat found {};
        if (descriptor_ < 0 || fstat(descriptor_, &found) != 0) {
            return fail(reason_of("cannot open " + options_.path));
        }
        if (!S_ISREG(found.st_mode)) {
            return fail("file: " + options_.path + " is not a regular file");
        }
        size_ = static_cast<std::uint64_t>(found.st_size);
        fresh_ = true;
        return {};
    }

    // Effect: all of `lines` is appended and fsynced. On an error some of it may stay.
    Result<> write(std::string_view lines) {
        if (auto good = write_in_turn(lines); !good) {
            return good;
        }
        // Outside the turn, so that all wait for the disk together.
        return fdatasync(descriptor_) == 0 ? Result<>{} : give_up("cannot sync " + options_.path);
    }

private:
    Result<> write_in_turn(std::string_view lines) {
        const std::lock_guard lock(*turn_);
        look_again();
        Result<> good = ready();
        if (good && size_ > 0 && size_ + lines.size() > options_.rotate_bytes) {
            good = rotate().and_then([this] { return ready(); });
        }
        return good ? append(lines) : good;
    }
    Result<> ready() {
        if (descriptor_ < 0) {
            if (auto opened = open(); !opened) {
                return opened;
            }
        }
        if (!fresh_) {
            return {};
        }
        // Also if it was there: who made it, or rotated others away, may not have come so far.
        if (!sync_name(descriptor_, options_.path)) {
            return give_up("cannot sync the folder of " + options_.path);
        }
        fresh_ = false;
        char last = '\n';
        const bool torn = size_ > 0 &&
                          pread(descriptor_, &last, 1, static_cast<off_t>(size_ - 1)) == 1 &&
                          last != '\n';
        return torn ? append("\n") : Result<>{};
    }
    // Others may have appended to the file, or rotated it.
    void look_again() {
        struct stat own {};
        struct stat named {};
        if (descriptor_ < 0 || fstat(descriptor_, &own) != 0 ||
            stat(options_.path.c_str(), &named) != 0 || own.st_ino != named.st_ino ||
            own.st_dev != named.st_dev) {
            shut();
            size_ = 0;
            return;
        }
        size_ = static_cast<std::uint64_t>(own.st_size);
    }
    void shut() {
        if (descriptor_ >= 0) {
            ::close(descriptor_);
            descriptor_ = -1;
        }
    }
    [[nodiscard]] std::string numbered(std::uint32_t n) const {
        return n == 0 ? options_.path : options_.path + "." + std::to_string(n);
    }
    // Only the files below the first free number move. A rotation that failed half way has left one
    // free, and would otherwise drop the oldest file again at each try.
    Result<> rotate() {
        std::uint32_t last = 1;
        while (last != options_.keep && ::access(numbered(last).c_str(), F_OK) == 0) {
            ++last;
        }
        for (std::uint32_t n = last; n > 0; --n) {
            if (std::rename(numbered(n - 1).c_str(), numbered(n).c_str()) != 0 && errno != ENOENT) {
                return fail(reason_of("cannot rename " + numbered(n - 1)));
            }
        }
        shut();
        size_ = 0;
        return {};
    }
    Result<> append(std::string_view bytes) {
        std::string_view left = bytes;
        while (!left.empty()) {
            const ssize_t written = ::write(descriptor_, left.data(), left.size());
            if (written < 0 && errno == EINTR) {
                continue;
            }
            if (written <= 0) {
                return give_up("cannot write " + options_.path);
            }
            left.remove_prefix(static_cast<std::size_t>(written));
        }
        size_ += bytes.size();
        return {};
    }
    // After a failed fsync nobody knows what is on the disk: the file is opened anew, and a line
    // left half is ended then. Nothing is cut off: a sink that this one replaced may be writing
    // too.
    Result<> give_up(std::string_view what) {
        const std::string reason = reason_of(what);
        shut();
        return fail(reason);
    }

    FileSinkOptions options_;
    std::shared_ptr<std::mutex> turn_;
    int descriptor_ = -1;
    bool fresh_ = false;  // opened, and nothing is written since
    std::uint64_t size_ = 0;
};

struct Job {
    std::string line;
    Sink::Completion completion;
};

}  // namespace file_sink

struct FileSink::Impl final : FileSink {
    Impl(io::Loop& on, FileSinkOptions options) : loop(on), file(std::move(options)) {}

    ~Impl() override {
        close();
        if (writer.joinable()) {
            writer.join();
        }
    }

    void deliver(Delivery delivery, Completion completion) override;
    [[nodiscard]] std::size_t in_flight() const override { return unfinished; }
    void close() override;
    void write_all();

    io::Loop& loop;
    file_sink::AppendedFile file;
    std::mutex mutex;  // guards `waiting` and `stop`, which the two threads share
    std::condition_variable changed;
    std::vector<file_sink::Job> waiting;
    bool stop = false;
    std::thread writer;
    std::size_t unfinished = 0;  // loop thread
    std::shared_ptr<bool> open = std::make_shared<bool>(true);
    const std::weak_ptr<bool> still_open = open;  // for the writer, which must not touch `open`
};

// The writer's thread.
void FileSink::Impl::write_all() {
    std::unique_lock lock(mutex);
    while (true) {
        changed.wait(lock, [this] { return stop || !waiting.empty(); });
        if (stop) {
            return;
        }
        std::vector<file_sink::Job> jobs = std::exchange(waiting, {});
        lock.unlock();
        std::string lines;
        for (const file_sink::Job& job : jobs) {
            lines += job.line;
        }
        DeliveryOutcome outcome{OutcomeKind::kDelivered, 0, {}};
        if (const auto good = file.write(lines); !good) {
            outcome = {OutcomeKind::kRetry, 0, printable_reason(good.error().message)};
        }
        loop.post([this, still = still_open, done = std::move(jobs),
                   with = std::move(outcome)]() mutable {
            if (!still.expired()) {
                unfinished -= done.size();
            }
            for (file_sink::Job& job : done) {
                if (!still.expired()) {  // A completion may close the sink.
                    job.completion(with);
                }
            }
        });
        lock.lock();
    }
}

Result<std::unique_ptr<FileSink>> FileSink::make(io::Loop& loop, const FileSinkOptions& options) {
    auto impl = std::make_unique<Impl>(loop, options);
    if (auto good = impl->file.open(); !good) {
        return fail(good.error().message);
    }
    impl->writer = std::thread([on = impl.get()] {
        io::name_thread("file-sink");
        on->write_all();
    });
    return std::unique_ptr<FileSink>(std::move(impl));
}

void FileSink::Impl::deliver(Delivery delivery, Completion completion) {
    const auto request = parse_http_request(delivery.request.view());
    ++unfinished;
    if (!request) {
        loop.post([this, still = still_open, done = std::move(completion)]() mutable {
            if (!still.expired()) {
                --unfinished;
                done({OutcomeKind::kPermanent, 0, "request: not a request"});
            }
        });
        return;
    }
    file_sink::Job job{std::string(request->body) + "\n", std::move(completion)};
    const std::lock_guard lock(mutex);
    waiting.push_back(std::move(job));
    changed.notify_one();
}

void FileSink::Impl::close() {
    open.reset();
    unfinished = 0;
    const std::lock_guard lock(mutex);
    stop = true;
    waiting.clear();
    changed.notify_one();
}

}  // namespace causeway::rules
