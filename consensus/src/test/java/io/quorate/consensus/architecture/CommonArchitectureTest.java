package io.quorate.consensus.architecture;

import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.util.List;

/** Checks the hand-written packages of the {@code proto} module, which other pure packages are allowed to call. */
@AnalyzeClasses(packages = "io.quorate.common", importOptions = DoNotIncludeTests.class)
class CommonArchitectureTest {
    @ArchTest
    static final ArchRule common_is_pure_and_does_not_use_protobuf =
            Purity.pure(List.of("io.quorate.common"), List.of());

    @ArchTest
    static final ArchRule status_summaries_are_pure =
            Purity.pure(List.of("io.quorate.common.status"), List.of("io.quorate.proto..", "com.google.protobuf.."));
}
