// Makes a call with the AWS SDK for Java for each line of standard input. SdkRelay in sqs_clients.py writes the lines.
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.DeleteMessageBatchRequestEntry;
import software.amazon.awssdk.services.sqs.model.SendMessageBatchRequestEntry;

public class Relay {
    static Stream<String> call(SqsClient sqs, String url, String action, List<String> items) {
        if (action.equals("send")) {
            var entries = items.stream().map(body -> SendMessageBatchRequestEntry.builder().id(body).messageBody(body)
                    .messageGroupId(body).messageDeduplicationId(body).build()).toList();
            return sqs.sendMessageBatch(r -> r.queueUrl(url).entries(entries)).successful().stream()
                    .map(one -> one.id() + "," + one.messageId());
        }
        if (action.equals("receive")) {
            return sqs.receiveMessage(r -> r.queueUrl(url).maxNumberOfMessages(10).waitTimeSeconds(1)).messages()
                    .stream().map(one -> one.body() + "," + one.messageId() + "," + one.receiptHandle());
        }
        var entries = IntStream.range(0, items.size()).mapToObj(
                i -> DeleteMessageBatchRequestEntry.builder().id("" + i).receiptHandle(items.get(i)).build()).toList();
        return sqs.deleteMessageBatch(r -> r.queueUrl(url).entries(entries)).successful().stream().map(one -> one.id());
    }

    public static void main(String[] arguments) {
        Map<String, SqsClient> clients = new HashMap<>();
        for (Scanner in = new Scanner(System.in); in.hasNextLine(); ) {
            List<String> words = List.of(in.nextLine().split(" "));
            SqsClient sqs = clients.computeIfAbsent(words.get(0),
                    endpoint -> SqsClient.builder().endpointOverride(URI.create(endpoint)).build());
            try {
                var results = call(sqs, words.get(1), words.get(2), words.subList(3, words.size()));
                System.out.println("ok " + String.join(" ", results.toList()));
            } catch (SdkException problem) {
                System.out.println("failed " + problem.toString().replace('\n', ' '));
            }
        }
    }
}
