// Sends three orders to a FIFO queue and works them off, with the AWS SDK for Java. docs/apps/sqs.md says how to run it.
import java.net.URI;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.Message;
import software.amazon.awssdk.services.sqs.model.MessageAttributeValue;
import software.amazon.awssdk.services.sqs.model.QueueDoesNotExistException;

public class Orders {
    private static final String NAME = "orders-java.fifo";

    public static void main(String[] arguments) {
        URI endpoint = URI.create(System.getenv("AWS_ENDPOINT_URL_SQS"));
        try (SqsClient sqs = SqsClient.builder().endpointOverride(endpoint).build()) {
            var fifo = Map.of("FifoQueue", "true", "ContentBasedDeduplication", "true");
            String url = sqs.createQueue(r -> r.queueName(NAME).attributesWithStrings(fifo)).queueUrl();

            SdkBytes seal = SdkBytes.fromByteArray(new byte[] {0, -1, 7});
            var attributes = Map.of(
                    "count", MessageAttributeValue.builder().dataType("Number").stringValue("2").build(),
                    "Seal", MessageAttributeValue.builder().dataType("Binary.seal").binaryValue(seal).build());
            for (String item : List.of("tea", "milk & honey", "bread")) {
                sqs.sendMessage(r -> r.queueUrl(url).messageBody(item).messageGroupId("customer-7")
                        .messageAttributes(attributes));
            }

            for (int left = 3; left > 0; ) {
                var answer = sqs.receiveMessage(r -> r.queueUrl(url).maxNumberOfMessages(10).waitTimeSeconds(20)
                        .messageAttributeNames("All"));
                for (Message message : answer.messages()) {
                    System.out.println(message.messageAttributes().get("count").stringValue() + " " + message.body());
                    sqs.deleteMessage(r -> r.queueUrl(url).receiptHandle(message.receiptHandle()));
                    left--;
                }
            }

            sqs.deleteQueue(r -> r.queueUrl(url));
            try {
                sqs.getQueueUrl(r -> r.queueName(NAME));
            } catch (QueueDoesNotExistException e) {
                System.out.println("the queue is gone");
            }
        }
    }
}
