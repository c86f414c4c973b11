package io.quorate.agent.api.grpc;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.quorate.agent.core.observation.ClusterView;
import io.quorate.agent.core.operations.OperationHandle;
import io.quorate.agent.core.operations.RunningOperations;
import io.quorate.agent.core.server.ActionResult;
import io.quorate.agent.network.rpc.ClusterViews;
import io.quorate.agent.network.rpc.GrpcResponses;
import io.quorate.agent.network.rpc.Refusals;
import io.quorate.agent.network.rpc.RequestChecks;
import io.quorate.agent.os.NamedPool;
import io.quorate.agent.postgres.config.ServerContext;
import io.quorate.agent.postgres.datadir.DataDirectoryProbe;
import io.quorate.agent.postgres.datadir.OperationFailed;
import io.quorate.agent.postgres.datadir.Problems;
import io.quorate.agent.postgres.rejoin.DeletionPlan;
import io.quorate.agent.postgres.rejoin.RetainedDeletion;
import io.quorate.agent.postgres.rejoin.RetainedEntry;
import io.quorate.agent.postgres.rejoin.RetainedInventory;
import io.quorate.common.OperationKind;
import io.quorate.proto.v1.DeleteRetainedRequest;
import io.quorate.proto.v1.GetRetainedRequest;
import io.quorate.proto.v1.RetainedItem;
import io.quorate.proto.v1.RetainedItems;
import io.quorate.proto.v1.RetainedServiceGrpc;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Lists and deletes this node's retained data. The work runs on its own threads, so a slow disk delays nothing else. */
public final class RetainedService extends RetainedServiceGrpc.RetainedServiceImplBase implements AutoCloseable {
    /** The limit for measuring the items. The caller's own deadline usually ends first. */
    private static final Duration LISTING_TIMEOUT = Duration.ofHours(1);

    private static final int MAX_NAMED = 3;

    private final Optional<ServerContext> server;
    private final ClusterViews views;
    private final RunningOperations operations;
    private final NamedPool deletions = new NamedPool("retained-deletion", 2);
    private final SharedProbe<RetainedItems> listing = new SharedProbe<>("retained-list", this::list);

    /**
     * Creates the service.
     *
     * @param server empty on a witness
     */
    public RetainedService(Optional<ServerContext> server, ClusterViews views, RunningOperations operations) {
        this.server = server;
        this.views = views;
        this.operations = operations;
    }

    @Override
    public void getRetained(GetRetainedRequest request, StreamObserver<RetainedItems> reply) {
        GrpcResponses.send(reply, "GetRetained", listing.get(LISTING_TIMEOUT));
    }

    @Override
    public void deleteRetained(DeleteRetainedRequest request, StreamObserver<RetainedItems> reply) {
        GrpcResponses.send(
                reply,
                "DeleteRetained",
                CompletableFuture.supplyAsync(() -> check(request), deletions.executor())
                        .thenCompose(items -> request.getDryRun()
                                ? CompletableFuture.completedFuture(items)
                                : delete(request, items)));
    }

    private ServerContext context() {
        return server.orElseThrow(() -> Refusals.refused(Refusals.NO_SERVER));
    }

    private RetainedItems list() {
        return describe(entries());
    }

    private List<RetainedEntry> entries() {
        try {
            return new RetainedInventory(context()).entries();
        } catch (IOException e) {
            throw Refusals.refused("could not list the retained data: " + e);
        }
    }

    private RetainedItems describe(List<RetainedEntry> entries) {
        RetainedItems.Builder all = RetainedItems.newBuilder();
        entries.forEach(entry -> all.addItems(describe(entry)));
        return all.build();
    }

    private RetainedItem describe(RetainedEntry entry) {
        RetainedItem.Builder item = RetainedItem.newBuilder()
                .setName(entry.name())
                .addPaths(entry.path().toString())
                .setRetainedAtMs(entry.time().toEpochMilli())
                .setReason(entry.reason().name().toLowerCase(Locale.ROOT))
                .setIncomplete(entry.isIncomplete())
                .addAllUses(RetainedUses.of(
                        entry,
                        DataDirectoryProbe.majorVersion(entry.path()),
                        context().settings().node(),
                        views.now().state().replacements()));
        ClusterView view = views.now();
        if (view.primary().isEmpty()
                && !view.isSourceUp()
                && entry.system().isPresent()
                && entry.system().equals(view.state().systemIdentifier())) {
            item.addUses("recovering the cluster, which has no reachable primary");
        }
        try {
            DeletionPlan plan = DeletionPlan.of(context(), entry);
            item.addAllPaths(plan.linked().stream().map(Path::toString).toList())
                    .addAllKept(plan.kept())
                    .setBytes(plan.bytes())
                    .setSharedBytes(plan.sharedBytes())
                    .setObstacle(plan.obstacle().orElse(""));
        } catch (IOException | UncheckedIOException e) {
            item.setObstacle("could not determine its size and who uses it: " + e);
        }
        return item.build();
    }

    /** Looks the names up in the listing. A name is never used as a path. */
    private List<RetainedEntry> select(List<String> names) {
        List<RetainedEntry> all = entries();
        List<RetainedEntry> selected = new ArrayList<>();
        for (String name :
                names.isEmpty() ? List.of("") : names.stream().distinct().toList()) {
            selected.add(all.stream()
                    .filter(entry -> entry.name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> Refusals.invalid("invalid value \"" + name + "\" for NAME: expected a name that"
                            + " 'clusterctl retained list "
                            + context().settings().node() + "' shows")));
        }
        return selected;
    }

    private RetainedItems check(DeleteRetainedRequest request) {
        Refusals.require(operations.refusals(OperationKind.RETAINED_DELETE));
        RetainedItems items = describe(select(request.getNamesList()));
        Refusals.require(items.getItemsList().stream()
                .filter(item -> !item.getObstacle().isEmpty())
                .map(item -> "cannot delete " + item.getName() + ": " + item.getObstacle())
                .toList());
        return items;
    }

    private CompletableFuture<RetainedItems> delete(DeleteRetainedRequest request, RetainedItems items) {
        String requestedBy = RequestChecks.requestedBy(request.getRequestedBy());
        List<String> names =
                items.getItemsList().stream().map(RetainedItem::getName).toList();
        return operations
                .run(
                        OperationKind.RETAINED_DELETE,
                        "deletion of "
                                + (names.size() <= MAX_NAMED
                                        ? String.join(", ", names)
                                        : names.size() + " items of retained data"),
                        requestedBy,
                        phase -> {},
                        deletions.executor(),
                        operation -> delete(names, requestedBy, operation))
                .thenApply(result -> {
                    if (result instanceof ActionResult.Failed<Void> failed) {
                        throw Refusals.refused(failed.reason());
                    }
                    return items;
                });
    }

    /** Lists the items again, because an operation may have renamed them before this one was registered. */
    private ActionResult<Void> delete(List<String> names, String requestedBy, OperationHandle operation) {
        try (Problems.ProgressNote note = context().problems().progressOf("deletion")) {
            RetainedDeletion deletion = new RetainedDeletion(context(), files -> {
                operation.phase(files + " files deleted");
                note.show(files + " files deleted");
            });
            for (RetainedEntry entry : select(names)) {
                deletion.delete(entry, requestedBy);
            }
            return ActionResult.done();
        } catch (StatusRuntimeException e) {
            return ActionResult.failed(String.valueOf(e.getStatus().getDescription()));
        } catch (OperationFailed e) {
            return ActionResult.failed(String.valueOf(e.getMessage()));
        } catch (IOException | UncheckedIOException e) {
            return ActionResult.failed(
                    "could not finish the deletion: " + e + "; correct that, and repeat the command");
        }
    }

    @Override
    public void close() {
        deletions.close();
    }
}
