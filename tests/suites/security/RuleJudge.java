// SPDX-License-Identifier: Apache-2.0
// Writes rule_verdicts.txt: principal rules, chosen and random, with the names that Apache Kafka's own classes make
// of them. A line has the kind, the rules, a name and the quoted result, separated by tabs; "!" is a refusal. On Java 17:
//   java -cp "$(tests/support/kafka/kafka.sh jars)/*" tests/suites/security/RuleJudge.java 400 > tests/unit/security/rule_verdicts.txt
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

public class RuleJudge {
    static final Random RANDOM = new Random(26);
    static final PrintStream OUT = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    static final String[] NAMES = {
        "CN=\u00d6MER,OU=x", "CN=a,OU=x", "CN=Stra\u00dfe \u0130\u0131i,OU=R&D,O=a/b", "CN=\u039f\u0394\u039f\u03a3,OU=\u03a3a",
        "CN=admin-1.example.com,OU=Ops\\,EU,C=DE", "OU=x"};
    static final String[] SSL_RULES = {
        "RULE:^CN=(.*?),.*$/$1/L", "RULE:^CN=(.*?),.*$/$1/U,DEFAULT", "RULE:^CN=(.*?),OU=(.*)$/$1\\@$2/",
        "RULE:^CN=(?!admin)(?<user>[^,]+),.*/${user}/ , DEFAULT", "RULE:.*(?<=OU=)(x)/$1$1/,,DEFAULT,", "RULE:(.*)/<$1>/",
        "RULE:CN=(.*),OU=(.*)/$12$3\\$\\\\/", "RULE:CN=(.*)/$2$3/", "RULE:CN=.*/$0$1/", "RULE:(?i)cn=(\u00f6mer|A),.*/$1/,DEFAULT",
        "RULE:(?iu)cn=(\u00f6mer|A),.*/$1/", "RULE:CN=(\\w+),.*/$1/", "RULE:(?U)CN=(\\w+),.*/$1/", "RULE:.*O=a\\/(.)/x\\/$1/",
        "RULE:CN=(\\p{Alpha}+).*/$1/", "RULE:CN=([\\p{L}&&[^\\p{Lu}]]+).*/$1/", "RULE:CN=([[:alpha:]]+).*/$1/",
        "RULE:CN=(.*?)(,DEFAULT)?,OU=.*/$1,RULE:$2/", "RULE:CN=(.{1,2}).*/$1/L\n,\tDEFAULT", "RULE:(?x) CN = (.) .* # first/$1/",
        "RULE:.*\\QOps\\E.*/ops/", "RULE:CN=(.)(.*?)/$2/", "RULE:CN=(.*)/$/", "RULE:CN=(.*)/${x}/", "RULE:CN=(.*)/$1", "default"};
    static final String[] PRINCIPALS = {"\u00d6mer@HOME.TEST", "App/a.b.c@AWAY.TEST", "stra\u00dfe/db12@HOME.TEST"};
    static final String[] KERBEROS_RULES = {
        "DEFAULT", "RULE:[1:$1]/L", "RULE:[2:$1]/U", "RULE:[2:$1-$2](.*)s/\\./\\$/g", "RULE:[2:$2]s/(?<n>\\d)(?=\\d)/${n}_/",
        "RULE:[2:$1@$0](.*@AWAY\\.TEST)s/@.*//L", "RULE:[2:$1]s/(.*)/$1x/g", "RULE:[2:$1]s/(?i)^A/\\\\/", "RULE:[2:$01]U",
        "RULE:[2:$10]", "RULE:[1:$1]s/\\P{ASCII}/_/g/L", "RULE:[1:$1]()", "RULE:[2:$1]s//-/g", "RULE:[2:$1]s/./$1/"};
    static final String[] LETTERS = {
        "a", "b", "A", "k", "i", "\u00f6", "\u00d6", "\u00df", "\u0130", "\u212a", "\u03a3", "1", "\u0663", "_", "-", " ", "&", "]", "\n", "\r",
        "\u000b", "\u0085", "\u00a0"};
    static final String[] CLASSES = {
        "\\d", "\\D", "\\w", "\\W", "\\s", "\\S", "\\h", "\\p{L}", "\\pL", "\\P{Lu}", "\\p{Ll}", "\\p{Lower}", "\\p{Upper}",
        "\\p{Alpha}", "\\p{Alnum}", "\\p{Punct}", "\\p{Space}", "\\p{Blank}", "\\p{Graph}", "\\p{Print}", "\\p{XDigit}",
        "\\p{IsLatin}", "\\p{sc=Greek}", "\\p{IsAlphabetic}", "\\p{IsLowercase}", "\\p{javaUpperCase}", "\\p{javaWhitespace}",
        "\\u00f6", "\\x41", "\\x{3a3}", "\\0141", "\\n", "\\cJ", "\\-", "\\Q-]\\E", "a-k", "A-\u00d6", "a", "\u00f6", "i", "1"};
    static final String[] ASSERTIONS = {"^", "$", "\\b", "\\B", "\\A", "\\Z", "\\z", "(?<=a)", "(?<![\\w&&[^b]])"};
    static final String[] FLAGS = {"(?i)", "(?iu)", "(?U)", "(?s)", "(?m)", "(?d)", "(?-i)"};
    static final String[] GROUPS = {"(", "(?:", "(?i:", "(?>", "(?=", "(?!"};
    static final String[] QUANTIFIERS = {"", "", "", "*", "+", "?", "*?", "++", "{2}", "{0,2}?"};

    static String one(String[] of) { return of[RANDOM.nextInt(of.length)]; }

    static String members(int depth) {
        StringBuilder text = new StringBuilder();
        for (int left = 1 + RANDOM.nextInt(2); left > 0; --left) {
            text.append(depth > 0 && RANDOM.nextInt(4) == 0 ? characterClass(depth - 1) : one(CLASSES));
        }
        return text.toString();
    }

    static String characterClass(int depth) {
        String intersection = depth > 0 && RANDOM.nextInt(3) == 0 ? "&&" + characterClass(depth - 1) : "";
        return (RANDOM.nextInt(3) == 0 ? "[^" : "[") + members(depth) + intersection + "]";
    }

    static String pattern(int depth) {
        StringBuilder text = new StringBuilder(RANDOM.nextInt(3) == 0 ? one(FLAGS) : "");
        for (int left = 1 + RANDOM.nextInt(2); left > 0; --left) {
            text.append(switch (RANDOM.nextInt(depth > 0 ? 7 : 5)) {
                case 0 -> one(ASSERTIONS);
                case 1 -> characterClass(1) + one(QUANTIFIERS);
                case 2 -> one(CLASSES) + one(QUANTIFIERS);
                case 3 -> one(LETTERS) + one(QUANTIFIERS);
                case 4 -> "." + one(QUANTIFIERS);
                case 5 -> one(GROUPS) + pattern(depth - 1) + ")";
                default -> "(" + pattern(depth - 1) + "|" + pattern(depth - 1) + ")?";
            });
        }
        return text.toString();
    }

    static String escaped(String text) {
        return Pattern.compile("[%\\p{Cntrl}]").matcher(text).replaceAll(c -> "%%%02x".formatted((int) c.group().charAt(0)));
    }

    static void judge(String kind, String rules, String name) {
        String result;
        try {
            result = "'" + (kind.equals("ssl") ? SslPrincipalMapper.fromRules(rules).getName(name)
                : KerberosShortNamer.fromUnparsedRules("HOME.TEST", List.of(rules)).shortName(KerberosName.parse(name)))
                + "'";
        } catch (Exception refusal) {
            result = "!";
        }
        OUT.println(String.join("\t", kind, escaped(rules), escaped(name), escaped(result)));
    }

    public static void main(String[] arguments) {
        for (String rules : SSL_RULES) for (String name : NAMES) judge("ssl", rules, name);
        for (String rule : KERBEROS_RULES) for (String name : PRINCIPALS) judge("kerberos", rule, name);
        // A substitution shows every match of a pattern.
        for (int left = Integer.parseInt(arguments[0]); left > 0; --left) {
            StringBuilder name = new StringBuilder();
            for (int size = 0; size < 12; ++size) name.append(one(LETTERS));
            judge("kerberos", "RULE:[1:$1]s/" + pattern(2) + "/<$0>/g" + one(new String[] {"", "", "/U"}), name + "@X");
        }
    }
}
