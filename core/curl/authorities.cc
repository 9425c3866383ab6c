#include "core/curl/authorities.h"

#include <curl/curl.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <thread>

#include "core/io/thread_name.h"

namespace causeway::curl {
namespace {

// The times of a file move in ticks of the kernel's clock. A reading that begins a tick after the
// stamp was taken has seen every change that the stamp cannot tell.
constexpr auto kFileClockTick = std::chrono::milliseconds(10);
// A reading may fail for a reason that leaves the file as it is, such as a lack of descriptors.
constexpr auto kReadAgainAfter = std::chrono::seconds(1);

std::string stamp_of(const std::string& path) {
    struct stat status{};
    if (::stat(path.c_str(), &status) != 0) {
        return "none";
    }
    return std::to_string(status.st_dev) + "," + std::to_string(status.st_ino) + "," +
           std::to_string(status.st_size) + "," + std::to_string(status.st_ctim.tv_sec) + "," +
           std::to_string(status.st_ctim.tv_nsec);
}

}  // namespace

// It loads the file by the call that libcurl makes, so the same files are good.
Authorities::Authorities(const std::string& path) {
    const std::unique_ptr<X509_STORE, void (*)(X509_STORE*)> store(X509_STORE_new(),
                                                                   X509_STORE_free);
    STACK_OF(X509)* all = store != nullptr && X509_STORE_load_file(store.get(), path.c_str()) == 1
                              ? X509_STORE_get1_all_certs(store.get())
                              : nullptr;
    if (all == nullptr) {
        error_ = "error setting certificate file: " + path;
        return;
    }
    for (int i = 0; i < sk_X509_num(all); ++i) {
        certificates_.emplace_back(sk_X509_value(all, i), X509_free);
    }
    sk_X509_free(all);
}

bool Authorities::add_to(ssl_ctx_st& context) const {
    X509_STORE* store = SSL_CTX_get_cert_store(&context);
    return error_.empty() &&
           std::all_of(certificates_.begin(), certificates_.end(), [store](const auto& one) {
               return X509_STORE_add_cert(store, one.get()) == 1;
           });
}

std::shared_ptr<AuthorityFile> AuthorityFile::of(const std::string& path) {
    static std::mutex mutex;
    static std::map<std::string, std::weak_ptr<AuthorityFile>> files;
    const std::lock_guard lock(mutex);
    std::erase_if(files, [](const auto& item) { return item.second.expired(); });
    std::shared_ptr<AuthorityFile> file = files[path].lock();
    if (file == nullptr) {
        file = std::make_shared<AuthorityFile>(path);
        files[path] = file;
    }
    return file;
}

std::shared_ptr<const Authorities> AuthorityFile::current() {
    const std::lock_guard lock(mutex_);
    if (reading_.valid()) {
        if (reading_.wait_for(Clock::duration::zero()) != std::future_status::ready) {
            return nullptr;
        }
        read_ = reading_.get();
        read_at_ = Clock::now();
    }
    std::string stamp = stamp_of(path_);
    if (stamp == stamp_ && (read_->error().empty() || Clock::now() - read_at_ < kReadAgainAfter)) {
        return read_;
    }
    stamp_ = std::move(stamp);
    reading_ = std::async(std::launch::async, [path = path_] {
        io::name_thread("ca-reader");
        std::this_thread::sleep_for(kFileClockTick);
        return std::make_shared<const Authorities>(path);
    });
    return nullptr;
}

std::string system_ca_file() {
    if (const char* found = std::getenv("CAUSEWAY_SYSTEM_CA_FILE");
        found != nullptr && *found != '\0') {
        return found;
    }
    const char* path = curl_version_info(CURLVERSION_NOW)->cainfo;
    return path == nullptr ? "" : path;
}

}  // namespace causeway::curl
