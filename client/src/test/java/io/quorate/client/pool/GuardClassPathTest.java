package io.quorate.client.pool;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GuardClassPathTest {
    @Test
    void the_guard_uses_the_jars_of_the_version_installed_when_it_fires() {
        assertThat(ResumeGuard.classPath("/opt/q/client-0.1.0.jar:/opt/q/guava-33.jar"))
                .isEqualTo("/opt/q/*");
        assertThat(ResumeGuard.classPath("/a/x.jar:/b/y.jar")).isEqualTo("/a/x.jar:/b/y.jar");
        assertThat(ResumeGuard.classPath("/a/classes")).isEqualTo("/a/classes");
    }
}
