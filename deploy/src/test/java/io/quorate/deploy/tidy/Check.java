package io.quorate.deploy.tidy;

import java.util.List;

/** Checks the files of a checkout, without side effects. */
@FunctionalInterface
interface Check {
    List<Finding> findings(List<SourceFile> files);
}
