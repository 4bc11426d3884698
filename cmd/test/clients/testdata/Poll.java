import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.Security;
import java.time.Duration;

/** The Java client of `make real-clients`. Usage: java Poll URL default|prepared */
final class Poll {
    public static void main(String[] args) throws InterruptedException {
        HttpClient.Builder builder = HttpClient.newBuilder();
        if (args[1].equals("prepared")) {
            Security.setProperty("networkaddress.cache.ttl", "5");
            builder.version(HttpClient.Version.HTTP_1_1);
        }

        HttpClient client = builder.build();
        HttpRequest request = HttpRequest.newBuilder(URI.create(args[0])).timeout(Duration.ofSeconds(5)).build();

        while (true) {
            try {
                HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
                System.out.println("result: " + response.statusCode() + " " + response.body());
            } catch (IOException e) {
                System.out.println("result: " + e);
            }

            Thread.sleep(1000);
        }
    }
}
