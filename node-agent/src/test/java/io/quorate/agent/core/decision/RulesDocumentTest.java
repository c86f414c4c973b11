package io.quorate.agent.core.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.agent.core.decision.operator.OperatorRule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code node-agent/rules.md} matches the rule tables. {@code -Drules.rewrite=true} regenerates the file.
 */
class RulesDocumentTest {
    private static final Path DOCUMENT = Path.of("rules.md");

    @Test
    void the_document_matches_the_rule_tables() throws IOException {
        String tables = print();
        if (Boolean.getBoolean("rules.rewrite")) {
            Files.writeString(DOCUMENT, tables);
        }
        assertThat(DOCUMENT).content().isEqualTo(tables);
    }

    private static String print() {
        StringBuilder text = new StringBuilder("""
            # Rule tables

            This page is generated from the code, and a test checks that it is current. In each table, the first matching rule wins.

            ## Rules that every node applies to itself

            | rule | description | action |
            |---|---|---|
            """);
        for (NodeRule rule : NodeRules.rules()) {
            text.append("| %s | %s | `%s` |%n".formatted(rule.id(), rule.sentence(), rule.action()));
        }
        text.append("\n## Rules that the coordinator applies to the cluster\n\n| rule | description |\n|---|---|\n");
        text.append(
                "| C00 | the Raft group has a leader, but the cluster has not been created: propose its name, members and settings |\n");
        for (ClusterRule rule : ClusterRules.rules()) {
            text.append("| %s | %s |%n".formatted(rule.id(), rule.sentence()));
        }
        text.append("\n## Requirements for operator requests\n\n| rule | description |\n|---|---|\n");
        for (OperatorRule rule : OperatorRule.values()) {
            text.append("| %s | %s |%n".formatted(rule.id(), rule.sentence()));
        }
        text.append(
                "\nThe conditions of each rule, in the order in which they are checked:\n\n| rule | condition |\n|---|---|\n");
        for (OperatorRule rule : OperatorRule.values()) {
            rule.conditions().forEach(each -> text.append("| %s | %s |%n".formatted(rule.id(), each)));
        }
        return text.toString();
    }
}
