package io.quorate.chaos.lab;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LabelTest {
    private final Label own = Label.ofThisProcess();

    @Test
    void resources_of_a_running_process_are_not_orphans() {
        assertThat(Label.isAlive(own.owner())).isTrue();
        assertThat(LabDirectory.isOrphan("/x/lab-" + own.run() + "-" + own.owner() + "/n1-pg"))
                .isFalse();
    }

    @Test
    void resources_of_an_exited_process_are_orphans_even_if_its_pid_was_reused() {
        String earlier = own.owner().split("@", -1)[0] + "@1";

        assertThat(Label.isAlive(earlier)).isFalse();
        assertThat(LabDirectory.isOrphan("/x/lab-" + own.run() + "-" + earlier + "/n1-pg"))
                .isTrue();
    }

    @Test
    void unlabelled_directories_are_left_alone() {
        assertThat(LabDirectory.isOrphan("/mnt/backup")).isFalse();
        assertThat(LabDirectory.isOrphan("/x/lab-notes/n1-pg")).isFalse();
    }
}
