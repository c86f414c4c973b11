package io.quorate.agent.api.http;

/** Provides a router for the tests of other packages. */
public final class TestRouters {
    private TestRouters() {}

    public static HttpRouter primary() {
        return new HttpRouter(NodeSnapshotBuilder.primary()::build);
    }
}
