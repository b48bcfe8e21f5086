// SPDX-License-Identifier: Apache-2.0
package ottla;

import java.util.Map;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.component.kafka.KafkaConstants;
import org.apache.camel.main.Main;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** JdbcSource JDBC_URL BOOTSTRAP TOPIC: Camel polls the table, and marks each row once the broker has acknowledged it. */
public final class JdbcSource {
    public static void main(String[] arguments) throws Exception {
        Main camel = new Main();
        camel.bind("database", new SingleConnectionDataSource(arguments[0], true));
        camel.configure().addRoutesBuilder(new RouteBuilder() {
            @Override
            public void configure() {
                from("sql:select id, note from orders where not sent order by id?dataSource=#database&delay=20"
                        + "&onConsume=update orders set sent = true where id = :#${header.id}")
                    .setHeader("id").body(Map.class, row -> row.get("id"))
                    .setHeader(KafkaConstants.KEY, simple("order-${header.id}"))
                    .marshal().json()
                    .to("kafka:" + arguments[2] + "?brokers=" + arguments[1]);
            }
        });
        camel.run();
    }
}
