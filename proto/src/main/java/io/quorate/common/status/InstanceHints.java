package io.quorate.common.status;

import io.quorate.proto.v1.ClusterStatus;
import io.quorate.proto.v1.MemberStatus;
import io.quorate.proto.v1.Problem;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Adapts advice to nodes that run as {@code quorate-agent@NAME}, where the plain commands would act on another cluster's node. */
public final class InstanceHints {
    private static final String SERVICE = "((?:systemctl|journalctl)(?: [a-z-]+){1,2} quorate-agent)(?![@\\w])";
    private static final String PROGRAM = "(^|')(quorate-agent [a-z-]++)(?! --instance)";

    private InstanceHints() {}

    /** Returns the text with commands that select the instance. An empty name stands for the default service. */
    public static String forInstance(String instance, String text) {
        if (instance.isEmpty()) {
            return text;
        }
        String name = Matcher.quoteReplacement(instance);
        return text.replaceAll(SERVICE, "$1@" + name).replaceAll(PROGRAM, "$1$2 --instance " + name);
    }

    /** Returns the text with commands for the given node, or for every node if the name is empty and they all have the same instance. */
    public static String forNode(ClusterStatus status, String node, String text) {
        List<String> instances = members(status, node)
                .map(member -> member.getStatus().getInstance())
                .distinct()
                .toList();
        return instances.size() == 1 ? forInstance(instances.get(0), text) : text;
    }

    /** Adapts a text that may concern any node, and lists the instances if they differ. */
    public static String forCluster(ClusterStatus status, String text) {
        String adapted = forNode(status, "", text);
        return withReminders(status, "", adapted, adapted);
    }

    /** Adapts the hint. The description stays unchanged, because the web page redacts it by comparing it with the node's report. */
    static Problem adapt(ClusterStatus status, Problem problem) {
        String node = problem.getNode();
        String remedy = forNode(status, node, problem.getRemedy());
        List<String> commands = problem.getCommandsList().stream()
                .map(line -> forNode(status, node, line))
                .toList();
        String all = problem.getWhat() + " " + remedy + " '" + String.join("' '", commands);
        return problem.toBuilder()
                .setRemedy(withReminders(status, node, remedy, all))
                .clearCommands()
                .addAllCommands(commands)
                .build();
    }

    /** Appends a reminder for each node on which a command in {@code mentioned} still lacks the instance. */
    private static String withReminders(ClusterStatus status, String node, String advice, String mentioned) {
        Optional<String> anyInstance = members(status, "")
                .map(member -> member.getStatus().getInstance())
                .filter(name -> !name.isEmpty())
                .findAny();
        if (anyInstance.isEmpty() || forInstance(anyInstance.get(), mentioned).equals(mentioned)) {
            return advice;
        }
        Stream<String> reminders = members(status, node)
                .filter(member ->
                        !member.hasStatus() || !member.getStatus().getInstance().isEmpty())
                .map(InstanceHints::reminder);
        return Stream.concat(Stream.of(advice).filter(text -> !text.isEmpty()), reminders)
                .collect(Collectors.joining("; "));
    }

    private static String reminder(MemberStatus member) {
        String instance = member.getStatus().getInstance();
        return "on " + member.getMember().getName()
                + (member.hasStatus()
                        ? ", use --instance " + instance + " and the service quorate-agent@" + instance
                        : ", check first which instance belongs to this cluster");
    }

    private static Stream<MemberStatus> members(ClusterStatus status, String node) {
        return status.getMembersList().stream()
                .filter(member -> node.isEmpty() || member.getMember().getName().equals(node));
    }
}
