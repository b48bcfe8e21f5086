// SPDX-License-Identifier: Apache-2.0
// Writes kafka_verdicts.txt: random access rules, questions about them, and what Apache Kafka's own StandardAuthorizer
// answers. Once, by hand:  java -cp "$(tests/support/kafka/kafka.sh jars)/*" tests/suites/security/Judge.java > tests/unit/security/kafka_verdicts.txt
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

public class Judge {
    static final Random RANDOM = new Random(15);
    static final String[] USERS = {"alice", "bob", "root"};
    static final String[] HOSTS = {"10.0.0.7", "10.0.0.8"};
    static final AclOperation[] OPERATIONS = {
        AclOperation.READ, AclOperation.WRITE, AclOperation.CREATE, AclOperation.DELETE, AclOperation.ALTER,
        AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS};

    record Caller(String user, String host) implements AuthorizableRequestContext {
        public String listenerName() { return "X"; }
        public SecurityProtocol securityProtocol() { return SecurityProtocol.PLAINTEXT; }
        public KafkaPrincipal principal() { return new KafkaPrincipal("User", user); }
        public InetAddress clientAddress() {
            try { return InetAddress.getByName(host); } catch (Exception e) { throw new IllegalStateException(e); }
        }
        public int requestType() { return 0; }
        public int requestVersion() { return 0; }
        public String clientId() { return ""; }
        public int correlationId() { return 0; }
    }

    static <T> T one(T[] of) { return of[RANDOM.nextInt(of.length)]; }

    static String name() {
        StringBuilder text = new StringBuilder();
        for (int left = 1 + RANDOM.nextInt(3); left > 0; --left) text.append("ab".charAt(RANDOM.nextInt(2)));
        return text.toString();
    }

    static StandardAcl rule() {
        PatternType pattern = RANDOM.nextInt(3) == 0 ? PatternType.PREFIXED : PatternType.LITERAL;
        return new StandardAcl(RANDOM.nextInt(4) == 0 ? ResourceType.GROUP : ResourceType.TOPIC,
            RANDOM.nextInt(8) == 0 ? "*" : name(), pattern,
            RANDOM.nextInt(4) == 0 ? "User:*" : "User:" + one(USERS),
            RANDOM.nextInt(3) == 0 ? one(HOSTS) : "*",
            RANDOM.nextInt(6) == 0 ? AclOperation.ALL : one(OPERATIONS),
            RANDOM.nextInt(4) == 0 ? AclPermissionType.DENY : AclPermissionType.ALLOW);
    }

    static void world(boolean open, int rules) throws Exception {
        StandardAuthorizer judge = new StandardAuthorizer();
        judge.configure(Map.of("super.users", "User:root", "allow.everyone.if.no.acl.found", String.valueOf(open)));
        judge.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
        System.out.printf("world %s%n", open ? "open" : "closed");
        HashSet<StandardAcl> known = new HashSet<>();
        while (known.size() < rules) {
            StandardAcl acl = rule();
            if (!known.add(acl)) continue;
            judge.addAcl(Uuid.randomUuid(), acl);
            System.out.printf("rule %s %s %s %s %s %s %s%n", acl.permissionType(), acl.principal(), acl.host(),
                acl.operation(), acl.resourceType(), acl.patternType(), acl.resourceName());
        }
        judge.completeInitialLoad();
        for (int i = 0; i < 25; ++i) {
            Caller caller = new Caller(one(USERS), one(HOSTS));
            AclOperation operation = one(OPERATIONS);
            ResourceType type = RANDOM.nextInt(4) == 0 ? ResourceType.GROUP : ResourceType.TOPIC;
            String name = name();
            List<Action> asked = new ArrayList<>();
            asked.add(new Action(operation, new ResourcePattern(type, name, PatternType.LITERAL), 1, true, true));
            System.out.printf("ask User:%s %s %s %s %s %s%n", caller.user, caller.host, operation, type, name,
                judge.authorize(caller, asked).get(0));
            System.out.printf("somewhere User:%s %s %s %s %s%n", caller.user, caller.host, operation, type,
                judge.authorizeByResourceType(caller, operation, type));
        }
    }

    public static void main(String[] arguments) throws Exception {
        for (int i = 0; i < 24; ++i) world(i % 3 == 0, 1 + RANDOM.nextInt(14));
    }
}
