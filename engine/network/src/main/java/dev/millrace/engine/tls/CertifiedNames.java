package dev.millrace.engine.tls;

import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PKIXNameConstraintValidator;
import org.jspecify.annotations.Nullable;

/** The names of a certificate to which OpenSSL applies a CA's name constraints. */
record CertifiedNames(List<GeneralName> names) {
  /** Java also takes a single word, such as "worker", for a host name. */
  private static final Pattern HOST_NAME =
      Pattern.compile("(?!.*(\\.[-.]|-\\.))\\w[\\w-]*\\.([\\w.-]*\\w)");

  private static final Set<Integer> COMPARABLE =
      Set.of(
          GeneralName.dNSName,
          GeneralName.iPAddress,
          GeneralName.rfc822Name,
          GeneralName.uniformResourceIdentifier,
          GeneralName.directoryName);

  static CertifiedNames of(
      X509Certificate certificate, List<GeneralName> alternatives, boolean isPeer) {
    List<GeneralName> names = new ArrayList<>(alternatives);
    X500Name subject = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    if (subject.size() > 0) {
      names.add(new GeneralName(subject));
    }
    values(subject, BCStyle.EmailAddress)
        .forEach(address -> names.add(new GeneralName(GeneralName.rfc822Name, address)));
    if (isPeer && alternatives.stream().noneMatch(name -> name.getTagNo() == GeneralName.dNSName)) {
      values(subject, BCStyle.CN)
          .filter(HOST_NAME.asMatchPredicate())
          .forEach(host -> names.add(new GeneralName(GeneralName.dNSName, host)));
    }
    return new CertifiedNames(names);
  }

  private static Stream<String> values(X500Name subject, ASN1ObjectIdentifier type) {
    return Stream.of(subject.getRDNs())
        .flatMap(part -> Stream.of(part.getTypesAndValues()))
        .filter(attribute -> attribute.getType().equals(type))
        .map(attribute -> attribute.getValue().toString());
  }

  /** Says why one of the names is not allowed, if so. */
  Optional<String> violation(NameConstraints constraints) {
    List<GeneralSubtree> permitted = list(constraints.getPermittedSubtrees());
    List<GeneralSubtree> excluded = list(constraints.getExcludedSubtrees());
    if (Stream.concat(permitted.stream(), excluded.stream()).anyMatch(this::cannotApply)) {
      return Optional.of("a constraint has an unsupported form");
    }
    Set<Integer> forbidden = wholeTypes(excluded);
    if (names.stream().anyMatch(name -> forbidden.contains(name.getTagNo()))) {
      return Optional.of("all names of its type are excluded");
    }
    Set<Integer> free = wholeTypes(permitted);
    try {
      PKIXNameConstraintValidator validator = new PKIXNameConstraintValidator();
      validator.intersectPermittedSubtree(
          permitted.stream()
              .filter(each -> !free.contains(each.getBase().getTagNo()))
              .toArray(GeneralSubtree[]::new));
      excluded.forEach(validator::addExcludedSubtree);
      for (GeneralName name : names) {
        validator.checkPermitted(name);
        validator.checkExcluded(name);
      }
      return Optional.empty();
    } catch (NameConstraintValidatorException | RuntimeException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /** The types for which a constraint has an empty name, which the library matches with nothing. */
  private static Set<Integer> wholeTypes(List<GeneralSubtree> constraints) {
    return constraints.stream()
        .map(GeneralSubtree::getBase)
        .filter(base -> base.getName().toString().isEmpty())
        .map(GeneralName::getTagNo)
        .filter(type -> type == GeneralName.dNSName || type == GeneralName.directoryName)
        .collect(Collectors.toSet());
  }

  private boolean cannotApply(GeneralSubtree constraint) {
    int type = constraint.getBase().getTagNo();
    boolean isSupported =
        COMPARABLE.contains(type)
            && constraint.getMinimum().signum() == 0
            && constraint.getMaximum() == null;
    return !isSupported && names.stream().anyMatch(name -> name.getTagNo() == type);
  }

  private static List<GeneralSubtree> list(GeneralSubtree @Nullable [] subtrees) {
    return subtrees == null ? List.of() : List.of(subtrees);
  }
}
