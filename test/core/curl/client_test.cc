// Client against a server that behaves as some do: it answers before it has read, and resets.
// And against one with TLS, while the file of CAs changes.
#include "core/curl/client.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>
#include <thread>

#include "core/io/http_server.h"
#include "test/core/io/support.h"

namespace causeway::curl {
namespace {

// Takes one connection after the other on a thread of its own. Of each it reads the head of a
// request and no more, answers 413 and closes: with bytes unread that is a reset.
class HastyServer {
public:
    explicit HastyServer(int connections) : listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof(address);
        auto* generic = reinterpret_cast<sockaddr*>(&address);
        EXPECT_TRUE(listener_ >= 0 && ::bind(listener_, generic, size) == 0);
        EXPECT_TRUE(listener_ >= 0 && ::listen(listener_, 16) == 0);
        EXPECT_TRUE(listener_ >= 0 && ::getsockname(listener_, generic, &size) == 0);
        port_ = ntohs(address.sin_port);
        thread_ = std::thread([this, connections] {
            for (int i = 0; i < connections; ++i) {
                serve();
            }
        });
    }
    ~HastyServer() {
        thread_.join();
        ::close(listener_);
    }
    HastyServer(const HastyServer&) = delete;
    HastyServer& operator=(const HastyServer&) = delete;

    [[nodiscard]] std::string url() const {
        return "http://127.0.0.1:" + std::to_string(port_) + "/in";
    }

private:
    void serve() const {
        const int connection = ::accept(listener_, nullptr, nullptr);
        if (connection < 0) {
            return;
        }
        std::string head;
        char byte = 0;
        while (!head.ends_with("\r\n\r\n") && ::recv(connection, &byte, 1, 0) == 1) {
            head += byte;
        }
        const std::string answer =
            "HTTP/1.1 413 Too Large\r\nContent-Length: 9\r\nConnection: close\r\n\r\ntoo large";
        ::send(connection, answer.data(), answer.size(), MSG_NOSIGNAL);
        ::close(connection);
    }

    int listener_;
    std::uint16_t port_ = 0;
    std::thread thread_;
};

struct ClientTest : testing::Test {
    Reply ask(Client& client, const std::string& url, std::string_view body) {
        std::optional<Reply> reply;
        EXPECT_TRUE(
            client.start({url, "POST", {}}, body, [&](Reply given) { reply = std::move(given); }));
        EXPECT_FALSE(reply) << "called from within start()";
        EXPECT_TRUE(io::run_until(loop, [&] { return reply.has_value(); }));
        return reply.value_or(Reply{});
    }
    io::Loop loop;
};

TEST_F(ClientTest, AnAnswerThatComesWithAResetIsRead) {
    constexpr int kRequests = 50;
    HastyServer server(kRequests);
    Client client(loop, {}, 1);
    const std::string body(20'000, 'x');
    for (int i = 0; i < kRequests; ++i) {
        const Reply reply = ask(client, server.url(), body);
        EXPECT_EQ(reply.status, 413U) << i << ": " << reply.error;
        EXPECT_EQ(reply.body, "too large") << i;
    }
}

TEST_F(ClientTest, TakesNoMoreThanItCanBegin) {
    HastyServer server(2);
    Client client(loop, {}, 1);
    int ended = 0;
    const auto count = [&](const Reply&) { ++ended; };
    EXPECT_TRUE(client.has_room());
    EXPECT_TRUE(client.start({server.url(), "POST", {}}, "", count));
    EXPECT_FALSE(client.has_room());
    EXPECT_FALSE(client.start({server.url(), "POST", {}}, "", count));
    EXPECT_TRUE(io::run_until(loop, [&] { return ended == 1; }));
    EXPECT_TRUE(client.has_room());
    EXPECT_TRUE(client.start({server.url(), "POST", {}}, "", count));
    EXPECT_TRUE(io::run_until(loop, [&] { return ended == 2; }));
}

TEST_F(ClientTest, WhatIsCutIsNotReported) {
    io::Recorder silent;
    auto listener = io::TcpListener::listen(loop, {}, [&](io::StreamPtr stream) {
                        silent.stream = std::move(stream);
                        silent.stream->start(silent, nullptr);
                    }).value();
    Client client(loop, {}, 1);
    const std::string url = "http://127.0.0.1:" + std::to_string(listener->port());
    EXPECT_TRUE(client.start({url, "GET", {}}, "", [](const Reply&) { ADD_FAILURE(); }));
    EXPECT_TRUE(io::run_until(loop, [&] { return !silent.received.empty(); }));
    client.close();
    EXPECT_TRUE(client.has_room());
    EXPECT_TRUE(io::run_until(loop, [&] { return silent.ends == 1; }));
}

// Each request has a connection of its own, so each verifies the server.
struct TrustTest : ClientTest {
    TrustTest() {
        io::HttpServerOptions served;
        served.tls = certs.server();
        server = io::HttpServer::listen(
                     loop, served,
                     [](const auto&, io::HttpResponder responder, auto) { responder.respond({}); })
                     .value();
        call = {"https://127.0.0.1:" + std::to_string(server->port()),
                "GET",
                {{"Connection", "close"}}};
        options.ca_file =
            certs.dir + "/" + testing::UnitTest::GetInstance()->current_test_info()->name();
    }
    void trust(const std::string& ca) const {
        std::filesystem::copy_file(certs.dir + ca, options.ca_file,
                                   std::filesystem::copy_options::overwrite_existing);
    }
    void start(Client& client, const Call& what) {
        EXPECT_TRUE(
            client.start(what, "", [this](Reply reply) { replies.push_back(std::move(reply)); }));
    }
    Reply get(Client& client) {
        server->set_tls(certs.server());  // A resumed TLS session would not be verified again.
        server->end_connections();
        replies.clear();
        start(client, call);
        EXPECT_TRUE(io::run_until(loop, [&] { return !replies.empty(); }));
        return replies.empty() ? Reply{} : replies.front();
    }

    io::TestCerts& certs = io::TestCerts::get();
    std::unique_ptr<io::HttpServer> server;
    Call call;
    Options options;
    std::vector<Reply> replies;
};

TEST_F(TrustTest, EveryChangeOfTheFileCountsForTheNextConnection) {
    Client client(loop, options, 1);
    const Reply missing = get(client);
    EXPECT_EQ(missing.fault, Fault::kTls);
    EXPECT_EQ(missing.error, "error setting certificate file: " + options.ca_file);
    for (int i = 0; i < 3; ++i) {
        trust("/ca.crt");
        EXPECT_EQ(get(client).status, 200U);
        trust("/other/ca.crt");
        EXPECT_EQ(get(client).fault, Fault::kTls);
    }
    trust("/server.crt");  // An anchor need not be a root.
    EXPECT_EQ(get(client).status, 200U);
    trust("/server.key");
    EXPECT_EQ(get(client).error, missing.error);
}

// The file is a pipe, so whoever reads it stands still until the test lets go.
TEST_F(TrustTest, TheLoopTurnsWhileTheFileIsRead) {
    ASSERT_EQ(::mkfifo(options.ca_file.c_str(), 0600), 0);
    const int pipe = ::open(options.ca_file.c_str(), O_RDWR | O_CLOEXEC);
    Client client(loop, options, 2);
    Call hurried = call;
    hurried.timeout_ms = 100;
    call.timeout_ms = 60'000;
    start(client, call);
    start(client, hurried);
    EXPECT_FALSE(client.has_room());
    EXPECT_TRUE(io::run_until(loop, [&] { return replies.size() == 1; }));
    EXPECT_EQ(replies.at(0).fault, Fault::kTimeout);

    std::filesystem::remove(options.ca_file);
    trust("/ca.crt");
    ::close(pipe);
    EXPECT_TRUE(io::run_until(loop, [&] { return replies.size() == 2; }));
    EXPECT_EQ(replies.at(1).status, 200U) << replies.at(1).error;
}

TEST_F(TrustTest, WhatIsCutWhileTheFileIsReadIsNotReported) {
    trust("/ca.crt");
    Client client(loop, options, 1);
    EXPECT_TRUE(client.start(call, "", [](const Reply&) { ADD_FAILURE(); }));
    client.close();
    EXPECT_EQ(get(client).status, 200U);
}

TEST(BlockingClientTest, AsksAndKeepsToTheSame) {
    std::string gone;
    {
        io::Loop loop;
        gone = "http://127.0.0.1:" +
               std::to_string(io::TcpListener::listen(loop, {}, [](auto) {}).value()->port());
    }
    HastyServer server(2);
    ASSERT_EQ(setenv("http_proxy", gone.c_str(), 1), 0);
    BlockingClient client({});
    for (int i = 0; i < 2; ++i) {
        const Reply reply = client.request({server.url(), "DELETE", {}}, "{}");
        EXPECT_EQ(reply.status, 413U) << reply.error;
        EXPECT_EQ(reply.body, "too large");
    }
    ASSERT_EQ(unsetenv("http_proxy"), 0);
    EXPECT_EQ(client.request({gone, "GET", {}}, "").fault, Fault::kConnect);
    const Reply file = client.request({"file://" + testing::TempDir(), "GET", {}}, "");
    EXPECT_NE(file.fault, Fault::kNone);
    EXPECT_EQ(file.body, "");
}

}  // namespace
}  // namespace causeway::curl
