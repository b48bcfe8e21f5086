// SPDX-License-Identifier: Apache-2.0
// Serves TLS as an Apache Kafka broker would with the ssl.* settings of a properties file. For each file name on
// standard input it prints a port, or 0 if Kafka refuses the settings. A client that is trusted gets one byte.
// The line "protect FILE PASSWORD NEW" gives the key of a PKCS12 store a password of its own, which keytool cannot.
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Properties;
import javax.net.ssl.SSLServerSocket;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

public class StoreJudge {
    static int serve(String file) throws IOException {
        Properties settings = new Properties();
        settings.load(Files.newBufferedReader(Path.of(file)));
        DefaultSslEngineFactory factory = new DefaultSslEngineFactory();
        factory.configure(new AbstractConfig(new ConfigDef().withClientSslSupport(), settings, false).values());
        SSLServerSocket server = (SSLServerSocket) factory.sslContext().getServerSocketFactory()
            .createServerSocket(0, 5, InetAddress.getLoopbackAddress());
        server.setNeedClientAuth(true);
        Thread thread = new Thread(() -> {
            while (true) {
                try (Socket client = server.accept()) {
                    client.getOutputStream().write(client.getInputStream().read(new byte[100]));
                } catch (IOException untrusted) {
                    // The client sees it.
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
        return server.getLocalPort();
    }

    static int protect(Path file, char[] password, char[] keyPassword) throws Exception {
        KeyStore store = KeyStore.getInstance(file.toFile(), password);
        String alias = store.aliases().nextElement();
        store.setKeyEntry(alias, store.getKey(alias, password), keyPassword, store.getCertificateChain(alias));
        try (var output = Files.newOutputStream(file)) {
            store.store(output, password);
        }
        return 0;
    }

    public static void main(String[] arguments) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            String[] words = line.split(" ");
            try {
                System.out.println(words[0].equals("protect")
                    ? protect(Path.of(words[1]), words[2].toCharArray(), words[3].toCharArray()) : serve(line));
            } catch (RuntimeException refusal) {
                System.out.println(0);
            }
        }
    }
}
