// Prints the size of each file that the queue names: java -cp /usr/share/java/gson.jar Consumer.java QUEUE
import com.google.gson.Gson;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;

public class Consumer {
    record Message(String payload, String receipt) {}
    record Answer(List<Message> messages) {}

    static final String API = System.getenv().getOrDefault("CAUSEWAY_API", "http://127.0.0.1:8080");
    static final String TOKEN = System.getenv("CAUSEWAY_TOKEN");
    static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    static final Gson GSON = new Gson();
    static String queue;

    static Answer post(String action, Map<String, ?> body) throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(API + "/v1/queues/" + queue + "/" + action))
                .timeout(Duration.ofSeconds(30))
                .POST(HttpRequest.BodyPublishers.ofString(GSON.toJson(body)));
        if (TOKEN != null) {
            request.header("Authorization", "Bearer " + TOKEN);
        }
        var response = CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(response.statusCode() + " " + response.body());
        }
        return GSON.fromJson(response.body(), Answer.class);
    }

    static void handle(File file, List<String> receipts) throws IOException, InterruptedException {
        if (!file.isAbsolute()) {
            post("reject", Map.of("receipts", receipts, "note", "not an absolute path")); // it will never work
        } else if (!file.isFile()) {
            post("retry", Map.of("receipts", receipts, "note", "no such file")); // it may work later
        } else {
            System.out.println(file + " " + file.length());
            post("ack", Map.of("receipts", receipts));
        }
    }

    public static void main(String[] arguments) throws InterruptedException {
        queue = arguments[0];
        while (true) {
            try {
                for (var message : post("receive", Map.of("max", 10, "wait_s", 20, "consumer", "java")).messages()) {
                    handle(new File(message.payload()), List.of(message.receipt()));
                }
            } catch (IOException problem) {
                System.err.println(problem); // what was not acknowledged comes back by itself
                Thread.sleep(1000);
            }
        }
    }
}
