package dev.millrace.engine.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;

import java.io.IOException;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Supplier;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.gm.GMObjectIdentifiers;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.ScryptParams;
import org.bouncycastle.asn1.nist.NISTObjectIdentifiers;
import org.bouncycastle.asn1.nsri.NSRIObjectIdentifiers;
import org.bouncycastle.asn1.ntt.NTTObjectIdentifiers;
import org.bouncycastle.asn1.oiw.OIWObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.KeyDerivationFunc;
import org.bouncycastle.asn1.pkcs.PBEParameter;
import org.bouncycastle.asn1.pkcs.PBES2Parameters;
import org.bouncycastle.asn1.pkcs.PBKDF2Params;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.crypto.BlockCipher;
import org.bouncycastle.crypto.CipherParameters;
import org.bouncycastle.crypto.Digest;
import org.bouncycastle.crypto.InvalidCipherTextException;
import org.bouncycastle.crypto.PBEParametersGenerator;
import org.bouncycastle.crypto.engines.AESEngine;
import org.bouncycastle.crypto.engines.ARIAEngine;
import org.bouncycastle.crypto.engines.CamelliaEngine;
import org.bouncycastle.crypto.engines.DESEngine;
import org.bouncycastle.crypto.engines.DESedeEngine;
import org.bouncycastle.crypto.engines.SM4Engine;
import org.bouncycastle.crypto.generators.PKCS5S1ParametersGenerator;
import org.bouncycastle.crypto.generators.PKCS5S2ParametersGenerator;
import org.bouncycastle.crypto.generators.SCrypt;
import org.bouncycastle.crypto.modes.CBCBlockCipher;
import org.bouncycastle.crypto.paddings.PaddedBufferedBlockCipher;
import org.bouncycastle.crypto.params.KeyParameter;
import org.bouncycastle.crypto.params.ParametersWithIV;
import org.bouncycastle.crypto.util.DigestFactory;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.bc.BcPKCS12PBEInputDecryptorProviderBuilder;
import org.bouncycastle.util.Strings;

/**
 * Decrypts private keys with Bouncy Castle's own classes. Its JCE provider is no option: Oracle's
 * JDK takes ciphers only from a signed jar, and both the merged jar and the embedded server's class
 * loader lose the signature.
 */
final class KeyDecryption {
  /** A block cipher in CBC mode. */
  private record Cbc(Supplier<BlockCipher> engine, int keyBits) {}

  private static final Cbc DES = new Cbc(DESEngine::new, 64);

  private static final Map<ASN1ObjectIdentifier, Cbc> CIPHERS =
      Map.ofEntries(
          entry(NISTObjectIdentifiers.id_aes128_CBC, new Cbc(AESEngine::newInstance, 128)),
          entry(NISTObjectIdentifiers.id_aes192_CBC, new Cbc(AESEngine::newInstance, 192)),
          entry(NISTObjectIdentifiers.id_aes256_CBC, new Cbc(AESEngine::newInstance, 256)),
          entry(NTTObjectIdentifiers.id_camellia128_cbc, new Cbc(CamelliaEngine::new, 128)),
          entry(NTTObjectIdentifiers.id_camellia192_cbc, new Cbc(CamelliaEngine::new, 192)),
          entry(NTTObjectIdentifiers.id_camellia256_cbc, new Cbc(CamelliaEngine::new, 256)),
          entry(NSRIObjectIdentifiers.id_aria128_cbc, new Cbc(ARIAEngine::new, 128)),
          entry(NSRIObjectIdentifiers.id_aria192_cbc, new Cbc(ARIAEngine::new, 192)),
          entry(NSRIObjectIdentifiers.id_aria256_cbc, new Cbc(ARIAEngine::new, 256)),
          entry(GMObjectIdentifiers.sms4_cbc, new Cbc(SM4Engine::new, 128)),
          entry(PKCSObjectIdentifiers.des_EDE3_CBC, new Cbc(DESedeEngine::new, 192)),
          entry(OIWObjectIdentifiers.desCBC, DES));

  private static final Map<ASN1ObjectIdentifier, Supplier<Digest>> PBKDF2_DIGESTS =
      Map.of(
          PKCSObjectIdentifiers.id_hmacWithSHA1, DigestFactory::createSHA1,
          PKCSObjectIdentifiers.id_hmacWithSHA224, DigestFactory::createSHA224,
          PKCSObjectIdentifiers.id_hmacWithSHA256, DigestFactory::createSHA256,
          PKCSObjectIdentifiers.id_hmacWithSHA384, DigestFactory::createSHA384,
          PKCSObjectIdentifiers.id_hmacWithSHA512, DigestFactory::createSHA512);

  private static final Map<ASN1ObjectIdentifier, Supplier<Digest>> PBES1_DIGESTS =
      Map.of(
          PKCSObjectIdentifiers.pbeWithMD5AndDES_CBC, DigestFactory::createMD5,
          PKCSObjectIdentifiers.pbeWithSHA1AndDES_CBC, DigestFactory::createSHA1);

  /** The server's heap is small, and the server exits when it is full. */
  private static final BigInteger SCRYPT_BYTES_MAX = BigInteger.valueOf(64 << 20);

  private KeyDecryption() {}

  /** Decrypts a key in OpenSSL's legacy format. */
  static PrivateKeyInfo decrypt(PEMEncryptedKeyPair key, String password) throws IOException {
    // OpenSSL takes the password's UTF-8, and the library one byte of each char.
    char[] bytes = Strings.asCharArray(password.getBytes(UTF_8));
    return key.decryptKeyPair(new BcPEMDecryptorProvider(bytes)).getPrivateKeyInfo();
  }

  static PrivateKeyInfo decrypt(PKCS8EncryptedPrivateKeyInfo key, String password)
      throws IOException, PKCSException, InvalidCipherTextException {
    AlgorithmIdentifier scheme = key.getEncryptionAlgorithm();
    if (scheme.getAlgorithm().on(PKCSObjectIdentifiers.pkcs_12PbeIds)) {
      return key.decryptPrivateKeyInfo(
          new BcPKCS12PBEInputDecryptorProviderBuilder().build(password.toCharArray()));
    }
    if (scheme.getAlgorithm().equals(PKCSObjectIdentifiers.id_PBES2)) {
      PBES2Parameters parameters = PBES2Parameters.getInstance(scheme.getParameters());
      Cbc cipher = lookUp(CIPHERS, parameters.getEncryptionScheme().getAlgorithm());
      byte[] iv =
          ASN1OctetString.getInstance(parameters.getEncryptionScheme().getParameters()).getOctets();
      CipherParameters secret =
          derive(parameters.getKeyDerivationFunc(), password.getBytes(UTF_8), cipher.keyBits());
      return decipher(key, cipher, new ParametersWithIV(secret, iv));
    }
    PBEParametersGenerator generator =
        new PKCS5S1ParametersGenerator(lookUp(PBES1_DIGESTS, scheme.getAlgorithm()).get());
    PBEParameter parameters = PBEParameter.getInstance(scheme.getParameters());
    generator.init(
        password.getBytes(UTF_8), parameters.getSalt(), parameters.getIterationCount().intValue());
    return decipher(key, DES, generator.generateDerivedParameters(DES.keyBits(), Long.SIZE));
  }

  private static CipherParameters derive(KeyDerivationFunc function, byte[] password, int bits)
      throws IOException {
    if (function.getAlgorithm().equals(MiscObjectIdentifiers.id_scrypt)) {
      ScryptParams scrypt = ScryptParams.getInstance(function.getParameters());
      BigInteger blocks = scrypt.getCostParameter().max(scrypt.getParallelizationParameter());
      BigInteger bytes = blocks.multiply(scrypt.getBlockSize()).multiply(BigInteger.valueOf(128));
      if (bytes.compareTo(SCRYPT_BYTES_MAX) > 0) {
        throw new IOException("its scrypt parameters need over 64 MB");
      }
      return new KeyParameter(
          SCrypt.generate(
              password,
              scrypt.getSalt(),
              scrypt.getCostParameter().intValue(),
              scrypt.getBlockSize().intValue(),
              scrypt.getParallelizationParameter().intValue(),
              bits / Byte.SIZE));
    }
    PBKDF2Params pbkdf2 = PBKDF2Params.getInstance(function.getParameters());
    PBEParametersGenerator generator =
        new PKCS5S2ParametersGenerator(
            lookUp(PBKDF2_DIGESTS, pbkdf2.getPrf().getAlgorithm()).get());
    generator.init(password, pbkdf2.getSalt(), pbkdf2.getIterationCount().intValue());
    return generator.generateDerivedParameters(bits);
  }

  private static PrivateKeyInfo decipher(
      PKCS8EncryptedPrivateKeyInfo key, Cbc cipher, CipherParameters secret)
      throws InvalidCipherTextException {
    PaddedBufferedBlockCipher padded =
        new PaddedBufferedBlockCipher(CBCBlockCipher.newInstance(cipher.engine().get()));
    padded.init(false, secret);
    byte[] encrypted = key.getEncryptedData();
    byte[] plain = new byte[padded.getOutputSize(encrypted.length)];
    int length = padded.processBytes(encrypted, 0, encrypted.length, plain, 0);
    length += padded.doFinal(plain, length);
    return PrivateKeyInfo.getInstance(Arrays.copyOf(plain, length));
  }

  private static <T> T lookUp(Map<ASN1ObjectIdentifier, T> known, ASN1ObjectIdentifier algorithm)
      throws IOException {
    T found = known.get(algorithm);
    if (found == null) {
      throw new IOException("the algorithm " + algorithm + " is not supported");
    }
    return found;
  }
}
