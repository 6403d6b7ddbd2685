import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.handler.AbstractHandler;

/** Starts a web service with Jetty and Jackson, and sends it one request. */
public class Service extends AbstractHandler {
    private static final ObjectMapper JSON = new ObjectMapper();

    @Override
    public void handle(String path, Request base, HttpServletRequest request, HttpServletResponse response)
            throws IOException {
        base.setHandled(true);
        JSON.writeValue(response.getOutputStream(), Map.of("path", path));
    }

    public static void main(String[] args) throws Exception {
        Server server = new Server(new InetSocketAddress("127.0.0.1", 0));
        server.setHandler(new Service());
        server.start();
        try {
            System.out.println("ready " + JSON.readTree(server.getURI().toURL()));
        } finally {
            server.stop();
        }
    }
}
